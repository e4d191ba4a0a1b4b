# SPDX-License-Identifier: Apache-2.0
name: Toolchains
description: Installs micromamba, the Python of .python-version, and what scripts/check-toolchains requires.
runs:
  using: composite
  steps:
    - uses: mamba-org/setup-micromamba@v3
    - uses: actions/setup-java@v5
      with: {distribution: temurin, java-version: "25"}
    - uses: actions/setup-go@v6
      with: {go-version-file: tests/clients/go/go.mod, cache: false}
    - uses: actions/setup-node@v5
      with: {node-version: "26"}
    - name: Install Python and Maven
      shell: bash
      env:
        MAVEN: 3.10.3
      run: |
        python=python$(cat .python-version)
        micromamba create --quiet --yes --prefix /opt/python --channel conda-forge "python=${python#python}"
        ln -s "/opt/python/bin/$python" /usr/local/bin
        apt-get install -y -qq --no-install-recommends maven  # which downloads its successor
        cd /opt
        mvn -q dependency:copy -Dartifact="org.apache.maven:apache-maven:$MAVEN:tar.gz:bin" -DoutputDirectory=.
        tar -xzf "apache-maven-$MAVEN-bin.tar.gz"
        echo "/opt/apache-maven-$MAVEN/bin" >>"$GITHUB_PATH"
