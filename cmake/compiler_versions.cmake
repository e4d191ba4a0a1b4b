# SPDX-License-Identifier: Apache-2.0
# The oldest compilers that translate Cairn's coroutines correctly.
set(CAIRN_OLDEST_Clang 19)
set(CAIRN_OLDEST_GNU 14)
