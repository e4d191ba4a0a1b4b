# SPDX-License-Identifier: Apache-2.0
# A real cairnd process: killed, filled, talked to oddly.
# A disk that fails: preloaded, and never instrumented (ASan's interceptors call it, not it them).
add_library(cairn_fault_shim MODULE fault_shim.cpp)
target_compile_options(cairn_fault_shim PRIVATE -fno-sanitize=all)
target_link_options(cairn_fault_shim PRIVATE -fno-sanitize=all)
foreach(name kill_test traps_test protocol_traps_test start_test first_contact_test dynamic_config_test command_test transaction_command_test
    disk_fault_test full_disk_test damage_test compaction_test quorum_test replaced_disks_test scale_test failed_directory_test cluster_test emergency_test
    local_test losses_test metrics_test stop_test descriptors_test released_test image_start_test docker_test
    secure_image_test node_login_test node_limits_test zero_copy_test journal_test
    compositions_test testcontainers_test exactly_once_test security_test authorization_test delegation_tokens_test quotas_test
    transaction_traps_test advisories_test shard_order_test shard_count_test replication_connections_test
    protection_faults_test bench_page_test manual_test scripts_test consumer_groups_test share_groups_test
    diagnosis_test diagnosis_faults_test monitoring_test console_api_test console_security_test console_browser_test)
  add_test(NAME ${name} COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/${name}.py)
  set_tests_properties(${name} PROPERTIES SKIP_RETURN_CODE 77 TIMEOUT 300 LABELS integration
    ENVIRONMENT CAIRN_BUILD=${PROJECT_BINARY_DIR})
endforeach()
# A minute of faults that are always the same. It takes two where nothing else runs; how slow a machine may be is
# for the test's own limits to say.
add_test(NAME chaos_test COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/chaos_test.py 60 4)
set_tests_properties(chaos_test PROPERTIES SKIP_RETURN_CODE 77 TIMEOUT 1800 LABELS integration RUN_SERIAL ON
  ENVIRONMENT CAIRN_BUILD=${PROJECT_BINARY_DIR})
add_test(NAME released_5b542d8_test COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/released_test.py)
set_tests_properties(released_5b542d8_test PROPERTIES SKIP_RETURN_CODE 77 LABELS integration
  ENVIRONMENT "CAIRN_BUILD=${PROJECT_BINARY_DIR};CAIRN_RELEASED=5b542d8")
# It may build the released examples with what install_test has installed.
set_tests_properties(released_test released_5b542d8_test PROPERTIES TIMEOUT 900 FIXTURES_REQUIRED installed)
# These take no time where there is no engine. The first compiles everything anew, inside.
set_tests_properties(docker_test PROPERTIES TIMEOUT 2400)
set_tests_properties(compositions_test secure_image_test testcontainers_test PROPERTIES TIMEOUT 900)
set_property(TEST chaos_test released_test released_5b542d8_test compositions_test secure_image_test testcontainers_test
  console_browser_test APPEND PROPERTY LABELS with-clients)
set_property(TEST released_test released_5b542d8_test APPEND PROPERTY ENVIRONMENT CXX=${CMAKE_CXX_COMPILER})
set_tests_properties(diagnosis_faults_test PROPERTIES TIMEOUT 1200)
set_property(TEST docker_test diagnosis_faults_test APPEND PROPERTY LABELS all)
