# SPDX-License-Identifier: Apache-2.0
# The sweeps (docs/internals/SIMULATION.md): each fault in turn, over one fixed history.
add_executable(cairn_sweep audit.cpp call_sweep.cpp cases.cpp clients.cpp commands.cpp copies.cpp damage_sweeps.cpp
  history.cpp main.cpp oracle.cpp reader.cpp recovery.cpp testbed.cpp
  ../disk_damage.cpp ../journal_check.cpp ../node.cpp ../quorum_cluster.cpp ../sim_bucket.cpp)
target_link_libraries(cairn_sweep PRIVATE cairn_world cairn_cli cairn_server cairn_client cairn_runtime_asio)
target_include_directories(cairn_sweep PRIVATE ${PROJECT_SOURCE_DIR})
cairn_precompile(cairn_sweep ON)
cairn_unite(cairn_sweep 13)
target_compile_options(cairn_sweep PRIVATE ${CAIRN_LESS_INLINING} ${CAIRN_LESS_OPTIMISED})

cairn_test_program(cairn_sweep_oracle_tests SOURCES oracle_test.cpp oracle.cpp LINK cairn_runtime_asio)

# The sample runs every EVERYth case; a prime, so that it meets every kind of fault. The whole sweep runs in PARTS tests.
function(cairn_sweep_tests name every parts)
  add_test(NAME sweep_${name} COMMAND cairn_sweep ${ARGN} --every ${every})
  set_tests_properties(sweep_${name} PROPERTIES TIMEOUT 2400 LABELS simulation
    ENVIRONMENT "ASAN_OPTIONS=malloc_context_size=3")
  foreach(part RANGE 1 ${parts})
    math(EXPR offset "${part} - 1")
    add_test(NAME sweep_${name}_${part}_whole COMMAND cairn_sweep ${ARGN} --every ${parts} --offset ${offset})
    set_tests_properties(sweep_${name}_${part}_whole PROPERTIES TIMEOUT 14400 LABELS "sweeps;all")
  endforeach()
endfunction()

cairn_sweep_tests(calls_one_node 151 2 calls)
cairn_sweep_tests(calls_three_nodes 307 4 calls --nodes 3)
foreach(sweep sectors files)
  cairn_sweep_tests(${sweep}_one_node 19 1 ${sweep})
  cairn_sweep_tests(${sweep}_three_nodes 59 1 ${sweep} --nodes 3)
  cairn_sweep_tests(${sweep}_three_nodes_all_crash 61 1 ${sweep} --nodes 3 --all-crash)
endforeach()
