# SPDX-License-Identifier: Apache-2.0
# Writes the symbols of `program` to `output`.gz, with the tool `objcopy`. They resolve the trace of the stripped program.
get_filename_component(folder "${output}" DIRECTORY)
file(MAKE_DIRECTORY "${folder}")
execute_process(COMMAND "${objcopy}" --only-keep-debug "${program}" "${output}" COMMAND_ERROR_IS_FATAL ANY)
execute_process(COMMAND gzip --force --no-name "${output}" COMMAND_ERROR_IS_FATAL ANY)
file(CHMOD "${output}.gz" PERMISSIONS OWNER_READ OWNER_WRITE GROUP_READ WORLD_READ)
