# SPDX-License-Identifier: Apache-2.0
# The simulated seams, for every test that wants virtual time, crashes or partitions.
file(GLOB world CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/world/*.cpp)
add_library(cairn_world STATIC ${world})
target_include_directories(cairn_world PUBLIC ${PROJECT_SOURCE_DIR}/tests)
target_link_libraries(cairn_world PUBLIC cairn_runtime)
cairn_precompile(cairn_world ON)
cairn_unite(cairn_world 8)

# The simulator (docs/internals/SIMULATION.md): production code and our own clients on simulated seams. With no seeds of its
# own it is a program; the tests run fixed sets.
add_executable(cairn_simulate simulate.cpp run.cpp plan.cpp node.cpp nemesis.cpp workload.cpp workload_admin.cpp
  checkers.cpp checkers_topics.cpp storage_run.cpp storage_host.cpp storage_keys.cpp storage_model.cpp
  storage_batches.cpp storage_operations.cpp storage_plan.cpp storage_reset.cpp storage_transactions.cpp
  mutants.cpp quorum_cluster.cpp quorum_run.cpp cluster_run.cpp cluster_plan.cpp cluster_nemesis.cpp
  cluster_moves.cpp silence_run.cpp replica_probe.cpp replica_run.cpp replica_cluster.cpp replica_node.cpp
  transaction_run.cpp transaction_client.cpp transaction_workload.cpp transaction_checkers.cpp
  ../unit/storage/cleaning_model.cpp journal_check.cpp journal_damage.cpp kinds.cpp tapped_network.cpp
  group_run.cpp consumer_group_run.cpp share_group_run.cpp streams_group_run.cpp ownership_checker.cpp
  share_checkers.cpp canary.cpp disk_damage.cpp disk_nemesis.cpp disk_outages.cpp disk_trials.cpp
  balancer_probe.cpp stray_probe.cpp sim_bucket.cpp tiered_scene.cpp
  operator_run.cpp operator_plan.cpp operator_clients.cpp record_ledger.cpp metadata_watch.cpp store_nemesis.cpp
  stored_segments.cpp read_back.cpp cluster_copy.cpp operator_incidents.cpp
  twin_run.cpp twin_plan.cpp twin_clients.cpp backup_scene.cpp backup_clients.cpp backup_checkers.cpp
  backup_ledger.cpp stop_trial.cpp)
target_link_libraries(cairn_simulate PRIVATE cairn_world cairn_backup_client cairn_server cairn_client cairn_runtime_asio GTest::gtest)
target_include_directories(cairn_simulate PRIVATE ${PROJECT_SOURCE_DIR})
cairn_precompile(cairn_simulate ON)
cairn_unite(cairn_simulate 8)
if(CMAKE_BUILD_TYPE STREQUAL "Release" AND NOT CAIRN_MUTANTS)  # this simulator runs only a few seeds
  target_compile_options(cairn_simulate PRIVATE ${CAIRN_LESS_INLINING} ${CAIRN_LESS_OPTIMISED})
endif()

function(cairn_simulation name)
  add_test(NAME simulation_${name} COMMAND ${ARGN})
  # Deep stacks of each allocation cost a tenth of the time.
  set_tests_properties(simulation_${name} PROPERTIES TIMEOUT 2400 LABELS simulation
    ENVIRONMENT "ASAN_OPTIONS=malloc_context_size=3")
endfunction()

function(cairn_short_simulation name)
  cairn_simulation(${name} $<TARGET_FILE:cairn_simulate> ${ARGN})
endfunction()

# scripts/test runs the first seed. CI runs all of them, and the first twice, to check determinism.
function(cairn_simulate_kind kind seeds)
  cairn_short_simulation(${kind}_first --kind ${kind} --seeds 1 --seconds 15 --twice 0)
  cairn_short_simulation(${kind} --kind ${kind} --seeds ${seeds} --seconds 15 --twice ${seeds} ${ARGN})
  set_tests_properties(simulation_${kind} PROPERTIES LABELS "simulation;ci" COST 20)
endfunction()

# Guards whose absence is found within a few seeds; the whole table: scripts/simulate --mutants all.
# About one seed in 30 finds G4, and any change of the code draws the seeds anew.
function(cairn_find_mutants name mutants)
  if(CAIRN_MUTANTS)
    cairn_short_simulation(${name} --most 300 --mutants ${mutants})
  endif()
endfunction()

foreach(kind cluster transactions quorum replicas silence node operator)
  cairn_simulate_kind(${kind} 12)
endforeach()
set(group_kinds consumer-groups share-groups streams-groups)
foreach(kind ${group_kinds})
  cairn_simulate_kind(${kind} 20)
endforeach()
cairn_simulate_kind(disks 6)
cairn_simulate_kind(balancer 4)
cairn_simulate_kind(tiering 4)
cairn_simulate_kind(backup 6)
cairn_simulate_kind(twins 8 --twice 2)
# A follower joins a leader whose local retention deletes a segment every second.
cairn_short_simulation(tiering_follower --kind tiering --first 2301 --seeds 1 --seconds 8 --twice 0)
cairn_short_simulation(storage --kind storage --seeds 60)
# Retention on a full disk deletes the segment that holds the log start, and a crash follows.
cairn_short_simulation(storage_full_retention --kind storage --first 321 --seeds 1)
# 4461: a roll beside a flush, after a refused append. 4468: a flush beside a truncation whose sync fails.
cairn_short_simulation(storage_races --kind storage --first 4461 --seeds 8)
# A move's copy writes its indexes while its directory is renamed.
cairn_short_simulation(storage_move --kind storage --first 640 --seeds 1)
cairn_find_mutants(mutants J1,J6,J7,J10,L27,L28,L29,L32)
cairn_find_mutants(file_race_mutants F1)
cairn_find_mutants(operator_mutants P1,P2,U20,U22)
cairn_find_mutants(group_mutants G1,G3,G4,G5,G7,Q1,Q2,Q3,Q4)

# Many seeds at full speed, with the simulator of the preset `simulation`, which scripts/test --all builds.
# CAIRN_FIRST_SEED in the environment chooses the first seed, except in the search for mutants.
function(cairn_long_simulation name)
  cairn_simulation(${name}_long ${PROJECT_SOURCE_DIR}/scripts/simulate ${ARGN})
  set_tests_properties(simulation_${name}_long PROPERTIES LABELS "simulation;all" TIMEOUT 7200 COST 1000)
endfunction()

cairn_long_simulation(cluster 500 --kind cluster --seconds 15 --twice 50)
cairn_long_simulation(disks 500 --kind disks --seconds 15 --twice 50)
cairn_long_simulation(balancer 300 --kind balancer --seconds 15 --twice 50)
cairn_long_simulation(tiering 200 --kind tiering --seconds 15 --twice 50)
cairn_long_simulation(backup 500 --kind backup --seconds 15 --twice 50)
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
# A search ends at its first find. The limit is generous, because any change moves the seeds: D6 needs about 200.
cairn_long_simulation(mutants --most 1000 --mutants
  G2,G6,J3,J5,J9,L10,L27-end,L28-rename,L31,L33-sequence,L33-swap-readers,L33-tombstone,L34,L35,L39,L39-hole)
cairn_long_simulation(operator_mutants --most 1000 --mutants P3,P4,P5,P6,P7,P8,P9,P12,STOP1,U19,U23,U25,U27)
cairn_long_simulation(backup_mutants --most 1000 --seconds 15 --mutants B1,B4,B5,B6,B7,B8)
cairn_long_simulation(disk_mutants --most 1000 --seconds 15 --mutants D1,D2,D3,D4,D5,D6,D8,D9,D10,D11,D13)

# Chosen scenarios of whole quorums, each with what must come of it.
cairn_test_program(cairn_quorum_tests SOURCES quorum_test.cpp quorum_disk_test.cpp quorum_identity_test.cpp
                   quorum_membership_test.cpp silence_test.cpp forwarding_test.cpp transaction_test.cpp
                   trimming_test.cpp ended_client_test.cpp deposed_test.cpp transaction_client.cpp quorum_cluster.cpp
                   node.cpp sim_bucket.cpp dead_letter_test.cpp canary.cpp disk_damage.cpp disk_election_test.cpp
                   disk_health_test.cpp faulty_disk_test.cpp remote_tier_test.cpp static_quorum_test.cpp share_locks_test.cpp
                   LINK cairn_server cairn_client cairn_world cairn_runtime_asio)
cairn_test_program(cairn_backup_command_tests SOURCES backup_cost_test.cpp backup_sweep_test.cpp backup_site.cpp
                   backup_damage_test.cpp backup_responses_test.cpp
                   backup_command.cpp backup_clients.cpp quorum_cluster.cpp node.cpp sim_bucket.cpp
                   LINK cairn_backup_client cairn_server cairn_client cairn_world cairn_runtime_asio)
cairn_test_program(cairn_checkers_tests SOURCES checkers_test.cpp checkers.cpp checkers_topics.cpp
                   transaction_checkers_test.cpp transaction_checkers.cpp group_checkers_test.cpp
                   ownership_checker.cpp share_checkers.cpp LINK cairn_runtime_asio)

add_subdirectory(sweeps)
