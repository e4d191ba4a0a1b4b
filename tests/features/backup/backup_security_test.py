# SPDX-License-Identifier: Apache-2.0
"""The permissions that a backup and a restore need, and the ACLs, quotas, users and settings that they carry."""
import pytest
from backups import Backup, committed, refusal, values

from cairn_process import ROOT
from clusters import temporary_cluster
from command_line import Cli
from protection import add_authorizer, client_settings, jaas, write_properties

pytestmark = [pytest.mark.seconds(10), pytest.mark.cluster(start=False)]

# What becomes of each kind of metadata. docs/BACKUP.md names those that are left out.
RESTORED = {"access_control_entry", "client_quota", "config", "partition", "topic", "user_scram_credential"}
CHANGES_OF_THOSE = {"partition_change", "remove_access_control_entry", "remove_topic", "remove_user_scram_credential"}
OF_THE_CLUSTER = {"abort_transaction", "begin_transaction", "end_transaction", "broker_registration_change", "clear_elr", "feature_level",
                  "fence_broker", "unfence_broker", "no_op", "producer_ids", "register_broker", "register_controller", "unregister_broker",
                  "unregister_controller", "zk_migration_state", "delegation_token", "remove_delegation_token"}


def test_every_kind_of_metadata_is_restored_or_left_out_on_purpose():
    kinds = {path.stem.removesuffix("_record") for path in (ROOT / "src/protocol/schema/record/metadata").glob("*.yaml")}
    assert kinds == RESTORED | CHANGES_OF_THOSE | OF_THE_CLUSTER


def secure(cluster):
    """Starts the cluster, and returns a function that gives the command of a user."""
    node, = cluster.nodes
    address = add_authorizer(node, copier="secret")
    node.settings |= {"sasl.enabled.mechanisms": "PLAIN,SCRAM-SHA-512",
                      "listener.name.sasl_plaintext.scram-sha-512.sasl.jaas.config": jaas("SCRAM-SHA-512")}
    cluster.start()

    def as_user(user, password="secret", mechanism="PLAIN"):
        settings = client_settings("SASL_PLAINTEXT", mechanism, user=user, password=password)
        return Cli(address, "--command-config", write_properties(cluster.directory / f"{user}.properties", settings))
    return as_user


def grant_as_the_manual_says(cli, heading):
    page = (ROOT / "docs/BACKUP.md").read_text(encoding="utf-8")
    commands = page.partition(f"# {heading}\n")[2].partition("```")[0].partition("\n#")[0].splitlines()
    assert commands
    for command in filter(None, commands):
        cli(*command.replace("'", "").replace("NAME", "copier").split()[1:])


def test_acls_quotas_users_and_settings_return_with_the_manuals_permissions(cluster, cli, folder):
    copier = secure(cluster)("copier")
    cli("topic", "create", "t")
    cli("produce", "t", stdin="a\n")
    cli("user", "set", "alice", stdin="wonder\n")
    cli("acl", "allow", "--principal", "alice", "--operation", "Read", "--topic", "t")
    cli("quota", "set", "--user", "alice", "producer_byte_rate=1000")
    cli("config", "set", "broker", "default", "log.segment.bytes=5000000")
    cli("config", "set", "group", "workers", "share.auto.offset.reset=earliest")
    cli("topic", "protect", "t")
    grant_as_the_manual_says(cli, "for the backup")
    backup = Backup(copier, folder / "backup")
    backup.once()
    with temporary_cluster(1, start=False) as other:
        as_user, admin = secure(other), Cli(other.bootstrap)
        grant_as_the_manual_says(admin, "for a restore")
        before = admin.json("acl", "list")
        as_user("copier")("restore", backup.url)
        assert values(as_user("alice", "wonder", "SCRAM-SHA-512"), "t") == ["a"]
        assert sorted(map(str, admin.json("acl", "list"))) == sorted({*map(str, before + cli.json("acl", "list"))})
        for listing in (("quota", "list"), ("config", "get", "broker", "default"), ("config", "get", "group", "workers")):
            assert admin(*listing) == cli(*listing)
    cli("acl", "deny", "--principal", "copier", "--operation", "All", "--topic", "private")
    assert "may hide from the user (private)" in refusal(copier, "backup", "run", backup.url, "--once", code=3)
    backup.once("--exclude", "private")


@pytest.mark.cluster(start=False, share_coordinator_state_topic_replication_factor=1, share_coordinator_state_topic_min_isr=1)
def test_a_user_with_a_few_topics_copies_share_groups_and_is_denied_nothing(cluster, cli, folder, target):
    copier = secure(cluster)("copier")
    cli("topic", "create", "t")
    cli("produce", "t", stdin="a\nb\n")
    cli("group", "reset", "workers", "--share", "--topic", "t", "--to", 1)
    for resource in (*(("--topic", name) for name in ("t", "__consumer_offsets", "__transaction_state")), ("--group", "*"), ("--cluster",)):
        cli("acl", "allow", "--principal", "copier", "--operation", "All", *resource)
    backup = Backup(copier, folder / "backup")
    backup.once("--topic", "t")
    assert "access_denied" not in cli.attempt("doctor", "--json").stdout
    target("restore", backup.url, "--topic", "t")
    assert target("consume", "t", "--share", "workers", "--count", 1) == "b\n"


def test_verify_misses_the_last_exact_point_if_only_later_chains_are_left(cluster, cli, folder):
    copier = Backup(secure(cluster)("copier"), folder / "backup")
    cli("topic", "create", "t")
    grant_as_the_manual_says(cli, "for the backup")
    copier.once()
    cli("acl", "deny", "--principal", "copier", "--operation", "Read", "--topic", "t")
    cli("produce", "t", stdin="unreadable\n")
    while cli.json("backup", "prune", copier.url, "--keep", "0s", "--dry-run")["deleted_points"] == 0:
        copier.once(code=3)
    cli("backup", "prune", copier.url, "--keep", "0s")
    cli("backup", "verify", copier.url)
    copier.files("points")[0].unlink()
    assert "000001, the newest exact point, is missing" in cli.json("backup", "verify", copier.url, code=1)["problems"][0]


def test_what_a_user_may_not_read_or_import_is_named_at_once(cluster, cli, folder, target):
    copier = secure(cluster)("copier")
    for topic in ("open", "closed"):
        cli("topic", "create", topic)
        cli("produce", topic, stdin="a\n")
    cli("user", "set", "alice", stdin="wonder\n")
    cli("group", "reset", "billing", "--topic", "open", "--to", "end")
    for operation, *resource in (("All", "--topic", "open"), ("Describe", "--topic", "closed"), ("Read", "--group", "*"),
                                 ("Describe", "--cluster"), ("All", "--topic", "copy")):
        cli("acl", "allow", "--principal", "copier", "--operation", operation, *resource)
    backup = Backup(copier, folder / "backup")
    message = refusal(copier, "backup", "run", backup.url, "--once", code=3)
    for named in ("closed-0: the user lacks the Read permission", "__transaction_state", "the settings of closed", "cluster-wide settings",
                  "the SCRAM credentials of alice", "any topic that the user may not describe"):
        assert named in message
    assert "no point is exact" in refusal(target, "restore", backup.url)
    assert "not restored: 5 ACLs" in refusal(target, "restore", backup.url, "--inexact", code=3)
    assert values(target, "open") == ["a"] and committed(target, "billing") == {("open", 0): 1}
    assert "needs ClusterAction" in refusal(copier, "restore", backup.url, "--inexact", "-t", "open", "--as", "copy")
