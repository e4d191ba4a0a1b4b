# SPDX-License-Identifier: Apache-2.0
name: CI
on:
  push:
    branches: [main]
  pull_request:
  schedule:
    - cron: "17 1 * * *"
  workflow_dispatch:
permissions:
  contents: read
concurrency:
  group: ${{ github.workflow }}-${{ github.event_name }}-${{ github.ref }}
  cancel-in-progress: true
jobs:
  test:
    runs-on: ubuntu-latest
    timeout-minutes: 120
    container:
      image: debian:12
      # Tests create mount namespaces and small file systems, and the sanitizers need ptrace.
      options: --privileged --init
    env:
      CCACHE_DIR: /var/cache/cairn/ccache
      CAIRN_TEST_CACHE: /var/cache/cairn/tests
    steps:
      - name: Install what the checkout and the cache need
        run: apt-get update -qq && apt-get install -y -qq --no-install-recommends bzip2 ca-certificates git zstd
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0  # the lint and the tests of earlier releases need the history
      - uses: ./.github/actions/toolchains
      - uses: actions/cache/restore@v5
        id: cache
        with:
          path: /var/cache/cairn
          key: cairn-${{ github.run_id }}-${{ github.run_attempt }}
          restore-keys: cairn-
      - name: Build and test
        timeout-minutes: 100  # below the job's limit, so that the cache is saved
        run: |
          git config --global --add safe.directory '*'
          .ci/run
      - name: Save the cache, also after a failure
        if: always() && steps.cache.outcome == 'success'
        uses: actions/cache/save@v5
        with:
          path: /var/cache/cairn
          key: ${{ steps.cache.outputs.cache-primary-key }}
  ubuntu:
    runs-on: ubuntu-latest
    timeout-minutes: 120
    strategy:
      fail-fast: false
      matrix:
        release: ["24.04", "22.04"]  # the first has everything in apt, and the second needs conda-forge
    container:
      image: ubuntu:${{ matrix.release }}
      options: --privileged --init
    steps:
      - name: Install what the checkout needs
        run: apt-get update -qq && apt-get install -y -qq --no-install-recommends bzip2 ca-certificates git
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0
      - uses: mamba-org/setup-micromamba@v3
      - name: Run the README's two commands
        run: |
          git config --global --add safe.directory '*'
          scripts/quickstart
          scripts/test
  nightly:
    if: github.event_name == 'schedule' || github.event_name == 'workflow_dispatch'
    runs-on: ubuntu-latest
    timeout-minutes: 180
    strategy:
      fail-fast: false
      matrix:
        # The stage kubernetes needs cgroup v1, which hosted runners do not have.
        stage: [lint, units, processes, clients, threads, seeds, mutants, sweeps, coverage, soak, long, kafka, migration,
                kafka-suite, upgrades, packages]
    container:
      image: debian:12
      # Tests create mount namespaces and small file systems, and the sanitizers need ptrace.
      options: --privileged --init
    env:
      CCACHE_DIR: /var/cache/cairn/ccache
      CAIRN_TEST_CACHE: /var/cache/cairn/tests
    steps:
      - name: Install what the checkout and the cache need
        run: apt-get update -qq && apt-get install -y -qq --no-install-recommends bzip2 ca-certificates git zstd
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0  # the lint and the tests of earlier releases need the history
      - uses: ./.github/actions/toolchains
      - uses: actions/cache/restore@v5
        id: cache
        with:
          path: /var/cache/cairn
          key: nightly-${{ matrix.stage }}.${{ github.run_id }}-${{ github.run_attempt }}
          restore-keys: nightly-${{ matrix.stage }}.
      - name: Run the stage with fresh seeds
        timeout-minutes: 160
        env:
          # The runner mounts its host's Docker socket, but that engine shares neither the job's loopback nor its files.
          # Without an engine, the stage starts its own.
          DOCKER_HOST: unix:///nonexistent/docker.sock
        run: |
          git config --global --add safe.directory '*'
          seed=$(date +%s)
          echo "CAIRN_FIRST_SEED=$seed CAIRN_SEED=$seed"
          CAIRN_FIRST_SEED=$seed CAIRN_SEED=$seed scripts/release-check ${{ matrix.stage }}
      - name: Save the cache, also after a failure
        if: always() && steps.cache.outcome == 'success'
        uses: actions/cache/save@v5
        with:
          path: /var/cache/cairn
          key: ${{ steps.cache.outputs.cache-primary-key }}
