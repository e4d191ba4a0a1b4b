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
  storage_batches.cpp storage_operations.cpp storage_plan.cpp storage_transactions.cpp
  mutants.cpp quorum_cluster.cpp quorum_run.cpp cluster_run.cpp cluster_plan.cpp cluster_nemesis.cpp
  cluster_moves.cpp silence_run.cpp replica_probe.cpp replica_run.cpp replica_cluster.cpp replica_node.cpp
  transaction_run.cpp transaction_client.cpp transaction_workload.cpp transaction_checkers.cpp
  ../unit/storage/cleaning_model.cpp journal_check.cpp)
target_link_libraries(cairn_simulate PRIVATE cairn_world cairn_server cairn_client cairn_runtime_asio GTest::gtest)
target_include_directories(cairn_simulate PRIVATE ${PROJECT_SOURCE_DIR})
cairn_precompile(cairn_simulate ON)
cairn_unite(cairn_simulate 8)

# A simulation needs a processor and nothing else: one runs at a time, behind tests with real processes, which mostly
# wait and have clocks that run.
function(cairn_simulation name)
  add_test(NAME simulation_${name} COMMAND nice -n 10 ${ARGN})
  # Deep stacks of each allocation cost a tenth of the time.
  set_tests_properties(simulation_${name} PROPERTIES TIMEOUT 2400 LABELS simulation RESOURCE_LOCK simulation
    COST 1000 ENVIRONMENT "ASAN_OPTIONS=malloc_context_size=3")
endfunction()

# Many seeds at full speed, in a build of their own (preset simulation), and a few with the sanitizers.
set(simulate ${PROJECT_SOURCE_DIR}/scripts/simulate)
cairn_simulation(cluster_1 ${simulate} 250 --kind cluster --seconds 15 --twice 50)
cairn_simulation(cluster_2 ${simulate} 250 --first 251 --kind cluster --seconds 15 --twice 50)
cairn_simulation(transactions ${simulate} 200 --kind transactions --seconds 15 --twice 50)
cairn_simulation(quorum ${simulate} 300 --kind quorum --seconds 15 --twice 50)
cairn_simulation(replicas ${simulate} 300 --kind replicas --seconds 15 --twice 50)
cairn_simulation(silence ${simulate} 300 --kind silence --seconds 15 --twice 50)
cairn_simulation(node ${simulate} 100 --twice 20)
cairn_simulation(storage ${simulate} 1000 --kind storage)
# 4461: a roll beside a flush, after a refused append. 4468: a flush beside a truncation whose sync fails.
cairn_simulation(storage_races ${simulate} 8 --first 4461 --kind storage)
foreach(kind cluster transactions quorum replicas silence node storage)
  cairn_simulation(${kind}_sanitized $<TARGET_FILE:cairn_simulate> --kind ${kind} --seeds 8 --seconds 15 --twice 0)
endforeach()

# Guards whose absence is found within seconds; the whole table: scripts/simulate --mutants all.
cairn_simulation(mutants ${simulate} --most 100 --mutants
  J1,J3,J5,J6,J7,J9,J10,L10,L27,L27-end,L28,L28-rename,L29,L31,L32,L33-sequence,L33-swap-readers,L33-tombstone,L34,L35,L39,L39-hole)

# Chosen scenarios of whole quorums, each with what must come of it.
cairn_test_program(cairn_quorum_tests SOURCES quorum_test.cpp quorum_disk_test.cpp quorum_identity_test.cpp
                   quorum_membership_test.cpp silence_test.cpp forwarding_test.cpp transaction_test.cpp
                   trimming_test.cpp ended_client_test.cpp deposed_test.cpp transaction_client.cpp quorum_cluster.cpp
                   node.cpp
                   LINK cairn_server cairn_client cairn_world cairn_runtime_asio)
cairn_test_program(cairn_checkers_tests SOURCES checkers_test.cpp checkers.cpp checkers_topics.cpp
                   transaction_checkers_test.cpp transaction_checkers.cpp LINK cairn_runtime_asio)
