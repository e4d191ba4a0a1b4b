# SPDX-License-Identifier: Apache-2.0
# One program per release, written against that release's client library. Do not adapt one to a
# change of the library: a program that no longer compiles, links or runs shows a broken promise.
foreach(release ac03813 5b542d8 e091ead 8f09f08 9c7d7dc)
  set(name released_api_${release})
  cairn_program(${name} tests/released_api/${release}.cpp LINK cairn_client cairn_runtime_asio)
  target_compile_options(${name} PRIVATE -O0)
  # A precompiled header would hide an include that a public header has dropped.
  set_target_properties(${name} PROPERTIES DISABLE_PRECOMPILE_HEADERS ON)
  add_dependencies(cairn_unit_tests ${name})
  add_test(NAME ${name} COMMAND ${name})
  set_tests_properties(${name} PROPERTIES TIMEOUT 60 LABELS unit)
endforeach()
