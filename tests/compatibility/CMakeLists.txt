# SPDX-License-Identifier: Apache-2.0
# Programs that we did not write, against a real cairnd, and our client against a real Kafka. Where a
# program is not installed the test says SKIPPED and why, and ctest lists it as skipped.
function(cairn_compatibility_test name)
  set(script ${name})
  if(ARGC GREATER 1)
    list(POP_FRONT ARGN script)
  endif()
  add_test(NAME ${name}
    COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/${script}.py ${ARGN})
  set_tests_properties(${name} PROPERTIES SKIP_RETURN_CODE 77 TIMEOUT 900 LABELS "compatibility;with-clients"
    ENVIRONMENT CAIRN_BUILD=${PROJECT_BINARY_DIR})
endfunction()

foreach(name kcat_test kafka_tools_test kafka_names_test transactions_tool_test
    older_clients_test log_dirs_test native_client_test python_clients_test franz_go_test takeover_test reassign_test
    elr_test kill_clients_test transactions_test cluster_commands_test security_clients_test authorization_tools_test
    delegation_tokens_tool_test oauth_test kerberos_test authorizer_test transaction_states_test returned_group_test
    dead_broker_test tutorial_test group_states_test consumer_clients_test share_streams_states_test
    share_streams_clients_test group_tools_test migration_test mixed_quorum_test
    diagnosis_kafka_test)
  cairn_compatibility_test(${name})
endforeach()
# Long comparisons with Kafka.
foreach(name mixed_durability_test tiered_directory_test quota_clients_test)
  cairn_compatibility_test(${name})
  set_tests_properties(${name} PROPERTIES LABELS "compatibility;all")
endforeach()
foreach(variant partitions cut secure dedicated old)
  cairn_compatibility_test(migration_${variant}_test migration_test ${variant})
  set_tests_properties(migration_${variant}_test PROPERTIES LABELS "compatibility;all" TIMEOUT 1800 RUN_SERIAL ON)
endforeach()
add_executable(cairn_parse parse.cpp)
target_link_libraries(cairn_parse PRIVATE cairn_security)
set_target_properties(cairn_parse PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/bin)
cairn_compatibility_test(parsers_test)
cairn_compatibility_test(franz_go_cluster_test franz_go_test 3)
cairn_compatibility_test(cluster_tools_test cluster_clients_test compare)
cairn_compatibility_test(cluster_work_test cluster_clients_test work)
# Nodes have three data shards unless CAIRN_DATA_SHARDS is set. These tests cover a single shard; franz_go_cluster_test
# and kcat_test_tsan run the same clients against three.
set_tests_properties(franz_go_test kcat_test PROPERTIES
  ENVIRONMENT "CAIRN_BUILD=${PROJECT_BINARY_DIR};CAIRN_DATA_SHARDS=1")
# Several clients on one node, and on three, each with three data shards, watched by ThreadSanitizer: its first report
# ends the node. What runs is build/tsan (scripts/build tsan cairnd cairn).
foreach(name kcat_test python_clients_test transactions_test)
  cairn_compatibility_test(${name}_tsan ${name})
  set_tests_properties(${name}_tsan PROPERTIES
    ENVIRONMENT "CAIRN_BUILD=${PROJECT_SOURCE_DIR}/build/tsan;TSAN_OPTIONS=halt_on_error=1")
endforeach()
# The longest first, so that none is left over at the end.
set_tests_properties(takeover_test PROPERTIES TIMEOUT 1800 COST 900)
set_tests_properties(kafka_tools_test migration_test PROPERTIES COST 800)
# They measure how long clients wait when a node dies.
set_tests_properties(kill_clients_test cluster_work_test transactions_test transactions_test_tsan
  PROPERTIES RUN_SERIAL ON)
