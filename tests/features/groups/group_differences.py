# SPDX-License-Identifier: Apache-2.0
"""The deliberate differences of group_states_test.py, as {(state, request, field): (Cairn's value, Kafka's)}.
COMPATIBILITY.md explains them."""

ALL, LOW, HIGH = [0, 1, 2, 3], [0, 1], [2, 3]
GROUP_ID_NOT_FOUND, UNRELEASED_INSTANCE_ID, STALE_MEMBER_EPOCH = 69, 111, 113
LEAVES = ("leave", "classic leave")


def pin(states, requests, fields):
    return {(state, request, field): values for state in states for request in requests for field, values in fields.items()}


def group_state(cairn, kafka):
    return {"state": (cairn, kafka), "listed": (("consumer", cairn, "consumer"), ("consumer", kafka, "consumer"))}


def assigned_at_once(epoch, targets):
    """The epochs are the group epoch and the assignment epoch."""
    return group_state("Reconciling", "Assigning") | {"epochs": ((epoch, epoch), (epoch, epoch - 1))} | targets


ALWAYS = {
    # A heartbeat with the previous epoch repeats the assignment.
    **pin(["released"], ["previous epoch"], {"assigned": (LOW, None)}),
    # A member that rejoins with an instance ID keeps its assignment.
    **pin(["joined", "revoking"], ["rejoin with instance"], {"assigned": (LOW, []), "a owns": (LOW, [])}),
    **pin(["upgraded"], ["rejoin with instance"], {"assigned": (LOW, []), "generated owns": (LOW, [])}),
    **pin(["static"], ["rejoin with instance"], {"error": (0, UNRELEASED_INSTANCE_ID), "epoch": (2, None), "assigned": (ALL, None)}),
    **pin(["full_group"], ["rejoin with instance"],
          {"error": (0, UNRELEASED_INSTANCE_ID), "epoch": (4, None), "assigned": (LOW, None), "a epoch": (4, 2), "a owns": (LOW, ALL)}),
    # Both reject a JoinGroup with an unknown member ID, but Kafka also removes the empty consumer group.
    **pin(["empty"], ["classic rejoin"], {"group": ((0, "range"), (GROUP_ID_NOT_FOUND, "")), "state": ("Empty", ""),
                                          "epochs": ((3, 3), (0, 0)), "listed": (("consumer", "Empty", "consumer"), None)}),
    # A conversion to a classic group stores the partitions that the members hold, and a conversion back raises the epoch.
    **pin(["downgraded"], ["rejoin", "rejoin with instance"],
          {"epoch": (4, 3), "assigned": (ALL, HIGH), "epochs": ((4, 4), (3, 3)), "generated epoch": (4, 3),
           "generated owns": (ALL, HIGH), "generated target": (ALL, HIGH)}),
    **pin(["downgraded"], ["join"], {"assigned": (HIGH, []), "generated owns": ([], HIGH), "zz owns": (HIGH, [])}),
    **pin(["downgraded"], ["join without topics"],
          {"epoch": (4, 3), **group_state("Reconciling", "Stable"), "epochs": ((4, 4), (3, 3)), "generated owns": ([], HIGH),
           "generated target": (ALL, HIGH), "zz epoch": (4, 3)}),
    **pin(["downgraded"], ["join for a missing topic", "join with instance"], {"generated owns": ([], HIGH)})}

WITH_FAST_REBALANCE = {
    # OffsetFetch accepts an older epoch for a partition that the member has held since then.
    **pin(["released"], ["fetch, previous epoch"], {"response": ((0, [[1]]), (STALE_MEMBER_EPOCH, []))}),
    # The assignment is computed when a member leaves, and not in the next heartbeat.
    **pin(["joined", "revoking", "released"], LEAVES, assigned_at_once(4, {"b target": (ALL, HIGH)})),
    **pin(["waiting", "mixed"], LEAVES, assigned_at_once(4, {"a target": (ALL, LOW)})),
    **pin(["upgraded"], LEAVES, assigned_at_once(3, {"z target": (ALL, HIGH)})),
    **pin(["full_group"], [*LEAVES, "removal of an instance"], assigned_at_once(5, {"b target": (LOW, [2]), "c target": (HIGH, [3])}))}

# State -> the requests after which the member must still release or receive partitions.
JOINS, RELEASES = ("join", "join with instance"), ("heartbeat", "owns all", "unsubscribe", "rack")
WAITS = ("heartbeat", "full heartbeat", "owns all", "owns nothing", "rack", "rejoin")
IN_REBALANCE = {
    "stable": ("unsubscribe", *JOINS), "joined": RELEASES + JOINS, "revoking": RELEASES + JOINS, "upgraded": RELEASES + JOINS,
    "released": ("unsubscribe", "join with instance"), "waiting": (*WAITS, "rejoin with instance", *JOINS),
    "static": ("unsubscribe", "join"), "static_left": ("join",), "full_group": RELEASES, "classic": JOINS, "mixed": (*WAITS, "join")}


def differences(kafka, is_fast):
    """`kafka` has Kafka's value of each field."""
    admitted = pin(["static", "full_group"], ["rejoin with instance"], {"interval": (1000 if is_fast else 5000, None)})
    if not is_fast:
        return ALWAYS | admitted
    intervals = {(state, request, field): (250 if request in IN_REBALANCE.get(state, ()) else 1000, 5000)
                 for (state, request, field), value in kafka.items() if field == "interval" and value}
    return ALWAYS | admitted | WITH_FAST_REBALANCE | intervals
