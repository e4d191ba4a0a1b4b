# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash
# For the scripts to source. It selects the tools and libraries of build/conda if scripts/install-packages has chosen them.
conda_prefix=$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)/build/conda

use_conda() {
  export PATH=$conda_prefix/bin:$PATH CXX=$conda_prefix/bin/clang++
  export CMAKE_PREFIX_PATH=$conda_prefix PKG_CONFIG_LIBDIR=$conda_prefix/lib/pkgconfig:$conda_prefix/share/pkgconfig
  export LDFLAGS=-Wl,-rpath,$conda_prefix/lib # CMake records no library folder that is inside the project
}

[ ! -e "$conda_prefix/chosen" ] || use_conda
