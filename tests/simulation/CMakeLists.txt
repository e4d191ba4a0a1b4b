# SPDX-License-Identifier: Apache-2.0
# The simulated seams, for every test that wants virtual time, crashes or partitions.
file(GLOB world CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/world/*.cpp)
add_library(cairn_world STATIC ${world})
target_include_directories(cairn_world PUBLIC ${PROJECT_SOURCE_DIR}/tests)
target_link_libraries(cairn_world PUBLIC cairn_runtime)
cairn_precompile(cairn_world ON)
cairn_unite(cairn_world 8)

# The simulator (docs/SIMULATION.md): production code and our own clients on simulated seams. With no seeds of its
# own it is a program; the tests run fixed sets.
add_executable(cairn_simulate simulate.cpp run.cpp plan.cpp node.cpp nemesis.cpp workload.cpp workload_admin.cpp
  checkers.cpp checkers_topics.cpp storage_run.cpp storage_host.cpp storage_keys.cpp storage_model.cpp
  storage_batches.cpp storage_operations.cpp storage_plan.cpp storage_reset.cpp storage_transactions.cpp
  mutants.cpp quorum_cluster.cpp quorum_run.cpp cluster_run.cpp cluster_plan.cpp cluster_nemesis.cpp
  cluster_moves.cpp silence_run.cpp replica_probe.cpp replica_run.cpp replica_cluster.cpp replica_node.cpp
  transaction_run.cpp transaction_client.cpp transaction_workload.cpp transaction_checkers.cpp
  ../unit/storage/cleaning_model.cpp journal_check.cpp kinds.cpp tapped_network.cpp
  group_run.cpp consumer_group_run.cpp share_group_run.cpp streams_group_run.cpp ownership_checker.cpp
  share_checkers.cpp canary.cpp disk_damage.cpp disk_nemesis.cpp disk_outages.cpp disk_trials.cpp
  balancer_probe.cpp sim_bucket.cpp tiered_scene.cpp
  operator_run.cpp operator_plan.cpp operator_clients.cpp record_ledger.cpp metadata_watch.cpp store_nemesis.cpp
  stored_segments.cpp read_back.cpp cluster_copy.cpp operator_incidents.cpp
  twin_run.cpp twin_plan.cpp twin_clients.cpp)
target_link_libraries(cairn_simulate PRIVATE cairn_world cairn_server cairn_client cairn_runtime_asio GTest::gtest)
target_include_directories(cairn_simulate PRIVATE ${PROJECT_SOURCE_DIR})
cairn_precompile(cairn_simulate ON)
cairn_unite(cairn_simulate 8)

# Simulations yield the CPU to the tests with real processes, which have timeouts.
function(cairn_simulation name)
  add_test(NAME simulation_${name} COMMAND nice -n 10 ${ARGN})
  # Deep stacks of each allocation cost a tenth of the time.
  set_tests_properties(simulation_${name} PROPERTIES TIMEOUT 2400 LABELS simulation
    ENVIRONMENT "ASAN_OPTIONS=malloc_context_size=3")
endfunction()

# A few seeds of each kind, with the simulator of this build. The first seed runs twice, to check determinism.
set(simulate $<TARGET_FILE:cairn_simulate>)
foreach(kind cluster transactions quorum replicas silence node)
  cairn_simulation(${kind} ${simulate} --kind ${kind} --seeds 12 --seconds 15 --twice 12)
endforeach()
set(group_kinds consumer-groups share-groups streams-groups)
foreach(kind ${group_kinds})
  cairn_simulation(${kind} ${simulate} --kind ${kind} --seeds 20 --seconds 15 --twice 20)
endforeach()
cairn_simulation(disks ${simulate} --kind disks --seeds 6 --seconds 15 --twice 6)
cairn_simulation(balancer ${simulate} --kind balancer --seeds 4 --seconds 15 --twice 4)
cairn_simulation(tiering ${simulate} --kind tiering --seeds 4 --seconds 15 --twice 4)
# A follower joins a leader whose local retention deletes a segment every second.
cairn_simulation(tiering_follower ${simulate} --kind tiering --first 2301 --seeds 1 --seconds 8 --twice 0)
cairn_simulation(twins ${simulate} --kind twins --seeds 8 --seconds 15 --twice 2)
cairn_simulation(operator ${simulate} --kind operator --seeds 12 --seconds 15 --twice 12)
cairn_simulation(storage ${simulate} --kind storage --seeds 60)
# 4461: a roll beside a flush, after a refused append. 4468: a flush beside a truncation whose sync fails.
cairn_simulation(storage_races ${simulate} --kind storage --first 4461 --seeds 8)
# Guards whose absence is found within a few seeds; the whole table: scripts/simulate --mutants all.
cairn_simulation(mutants ${simulate} --most 100 --mutants J1,J6,J7,J10,L27,L28,L29,L32)
cairn_simulation(file_race_mutants ${simulate} --most 100 --mutants F1)
cairn_simulation(operator_mutants ${simulate} --most 100 --mutants P1,P2,U20,U22)
cairn_simulation(group_mutants ${simulate} --most 100 --mutants G1,G3,G4,G5,G7,Q1,Q2,Q3,Q4)

# Many seeds at full speed, in a build of their own (preset simulation). Each call may build it, so one runs at a time.
# CAIRN_FIRST_SEED in the environment chooses the first seed, except in the search for mutants.
function(cairn_long_simulation name)
  cairn_simulation(${name}_long ${PROJECT_SOURCE_DIR}/scripts/simulate ${ARGN})
  set_tests_properties(simulation_${name}_long PROPERTIES LABELS "simulation;all" RESOURCE_LOCK simulation COST 1000)
endfunction()

cairn_long_simulation(cluster 500 --kind cluster --seconds 15 --twice 50)
cairn_long_simulation(disks 500 --kind disks --seconds 15 --twice 50)
cairn_long_simulation(balancer 300 --kind balancer --seconds 15 --twice 50)
cairn_long_simulation(tiering 200 --kind tiering --seconds 15 --twice 50)
cairn_long_simulation(twins 500 --kind twins --seconds 15 --twice 50)
cairn_long_simulation(operator 1000 --kind operator --seconds 15 --twice 50)
cairn_long_simulation(transactions 200 --kind transactions --seconds 15 --twice 50)
foreach(kind quorum replicas silence)
  cairn_long_simulation(${kind} 300 --kind ${kind} --seconds 15 --twice 50)
endforeach()
foreach(kind ${group_kinds})
  cairn_long_simulation(${kind} 500 --kind ${kind} --seconds 15 --twice 50)
endforeach()
cairn_long_simulation(node 100 --twice 20)
cairn_long_simulation(storage 1000 --kind storage)
cairn_long_simulation(mutants --most 100 --mutants
  G2,G6,J3,J5,J9,L10,L27-end,L28-rename,L31,L33-sequence,L33-swap-readers,L33-tombstone,L34,L35,L39,L39-hole)
cairn_long_simulation(operator_mutants --most 200 --mutants P3,P4,P5,P6,P7,P8,P9,P12,U19,U23,U25,U27)
cairn_long_simulation(disk_mutants --most 100 --seconds 15 --mutants D1,D2,D3,D4,D5,D6,D8,D9,D10,D11,D13)

# Chosen scenarios of whole quorums, each with what must come of it.
cairn_test_program(cairn_quorum_tests SOURCES quorum_test.cpp quorum_disk_test.cpp quorum_identity_test.cpp
                   quorum_membership_test.cpp silence_test.cpp forwarding_test.cpp transaction_test.cpp
                   trimming_test.cpp ended_client_test.cpp deposed_test.cpp transaction_client.cpp quorum_cluster.cpp
                   node.cpp sim_bucket.cpp dead_letter_test.cpp canary.cpp disk_damage.cpp disk_election_test.cpp
                   disk_health_test.cpp faulty_disk_test.cpp remote_tier_test.cpp
                   LINK cairn_server cairn_client cairn_world cairn_runtime_asio)
cairn_test_program(cairn_checkers_tests SOURCES checkers_test.cpp checkers.cpp checkers_topics.cpp
                   transaction_checkers_test.cpp transaction_checkers.cpp group_checkers_test.cpp
                   ownership_checker.cpp share_checkers.cpp LINK cairn_runtime_asio)
