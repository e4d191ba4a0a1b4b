# SPDX-License-Identifier: Apache-2.0
# Everything that the build and scripts/test need, from conda-forge. scripts/install-packages creates it in build/conda on
# systems whose own packages do not suffice, and scripts/package builds the portable archive with it.
# After a change, run `scripts/conda-environment --lock`: an architecture that has a lock file installs only that.
name: cairn
channels: [conda-forge, nodefaults]
dependencies:
  - sysroot_linux-64=2.28  # the oldest glibc that the programs run on
  - clangxx=19
  - libgcc-devel_linux-64=14
  - libstdcxx-devel_linux-64=14
  - clang-format=19
  - compiler-rt=19
  - lld=19
  - binutils
  - ccache
  - cmake>=4.4
  - ninja
  - pkg-config
  - python=3.14  # as in .python-version
  - patchelf
  - esbuild
  - nodejs>=26  # only for npm, which downloads Chart.js
  - git
  - cli11
  - fmt
  - gmock
  - gtest
  - isa-l
  - krb5
  - libboost-devel>=1.81
  - libcurl
  - libprotobuf
  - lz4-c
  - nlohmann_json
  - openssl>=3,<4
  - pcre2
  - pugixml
  - re2
  - snappy
  - spdlog>=1.17
  - yaml-cpp
  - zlib
  - zstd
