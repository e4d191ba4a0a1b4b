# SPDX-License-Identifier: Apache-2.0
# The oldest supported compilers. Clang 19 is in Debian 12, on which the image and the Debian package are built.
set(CAIRN_OLDEST_Clang 19)
set(CAIRN_OLDEST_GNU 16)
