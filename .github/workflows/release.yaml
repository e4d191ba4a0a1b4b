# SPDX-License-Identifier: Apache-2.0
# Builds a release from a tag. See "Making a release" in CONTRIBUTING.md.
name: Release
on:
  push:
    tags: ["v[0-9]+.[0-9]+.[0-9]+"]
permissions:
  contents: read
jobs:
  chart:
    runs-on: ubuntu-latest
    steps:
      - uses: actions/checkout@v5
      - name: Check that the tag names the version
        run: |
          grep --fixed-strings "project(cairn VERSION ${GITHUB_REF_NAME#v} " CMakeLists.txt
          grep --fixed-strings --line-regexp "version: ${GITHUB_REF_NAME#v}" packaging/helm/cairn/Chart.yaml
      - name: Package the chart
        env:
          REGISTRY: ${{ vars.REGISTRY }}
        run: |
          [ -z "$REGISTRY" ] || sed --in-place "s|^  repository: cairn$|  repository: $REGISTRY/cairn|" packaging/helm/cairn/values.yaml
          helm lint --strict packaging/helm/cairn
          helm package packaging/helm/cairn --destination dist
      - uses: actions/upload-artifact@v6
        with: {name: chart, path: dist/*}
  build:
    needs: chart
    # The arm64 build is optional: if it fails, the release has only the files for amd64.
    continue-on-error: ${{ matrix.architecture == 'arm64' }}
    strategy:
      fail-fast: false
      matrix:
        include:
          - {architecture: amd64, runner: ubuntu-24.04}
          - {architecture: arm64, runner: ubuntu-24.04-arm}
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 120
    env:
      ARCHITECTURE: ${{ matrix.architecture }}
    steps:
      - uses: actions/checkout@v5
      - name: Build the packages on the oldest Debian
        run: |
          docker run --rm --volume "$PWD:/source" --workdir /source debian:12 bash -euc '
            apt-get update -qq && apt-get install -y -qq --no-install-recommends git
            git config --global --add safe.directory /source
            scripts/package --debian'
          mkdir dist
          cp build/packages/*.deb build/packages/*.tar.gz build/packages/*.cdx.json dist
          cp build/packages/THIRD-PARTY.md "dist/THIRD-PARTY-$ARCHITECTURE.md"
      - name: Build the image, and pass a record through it
        run: |
          image=cairn:${GITHUB_REF_NAME#v}-$ARCHITECTURE
          docker build --tag "$image" --build-arg "CAIRN_COMMIT=${GITHUB_SHA::7}" --file docker/Dockerfile .
          docker run --detach --name node "$image"
          timeout 60 bash -c 'until docker exec node /usr/local/lib/cairn/health; do sleep 1; done'
          docker exec node bash -euc 'echo hello | cairn produce t && cairn consume t --exit | grep hello'
          docker save "$image" | gzip >"dist/cairn-image-${GITHUB_REF_NAME#v}-$ARCHITECTURE.tar.gz"
      - uses: actions/upload-artifact@v6
        with: {name: "${{ matrix.architecture }}", path: dist/*}
  portable:
    needs: chart
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    steps:
      - uses: actions/checkout@v5
      - uses: mamba-org/setup-micromamba@v3
      - name: Build the portable archive and the wheel, and run the wheel's example
        run: |
          scripts/package --portable
          python3 -m venv /tmp/environment
          /tmp/environment/bin/pip install build/packages/*.whl pytest confluent-kafka
          cp examples/testing/failover_test.py /tmp
          cd /tmp && environment/bin/pytest failover_test.py
      - uses: actions/upload-artifact@v6
        with:
          name: portable
          path: |
            build/packages/*.tar.gz
            build/packages/*.whl
            build/packages/*.cdx.json
  publish:
    needs: [build, portable]
    runs-on: ubuntu-latest
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@v7
        with: {path: dist, merge-multiple: true}
      - name: Create a draft release
        env:
          GH_TOKEN: ${{ github.token }}
        working-directory: dist
        run: |
          sha256sum -- * >../SHA256SUMS
          gh release create "$GITHUB_REF_NAME" --repo "$GITHUB_REPOSITORY" --draft --verify-tag --notes "See CHANGELOG.md." ./* ../SHA256SUMS
      - name: Push the image for each architecture that was built, and the chart
        if: vars.REGISTRY != ''
        env:
          REGISTRY: ${{ vars.REGISTRY }}
          REGISTRY_USER: ${{ secrets.REGISTRY_USER }}
          REGISTRY_PASSWORD: ${{ secrets.REGISTRY_PASSWORD }}
        run: |
          version=${GITHUB_REF_NAME#v}
          docker login "${REGISTRY%%/*}" --username "$REGISTRY_USER" --password-stdin <<<"$REGISTRY_PASSWORD"
          images=()
          for architecture in amd64 arm64; do
            [ "$architecture" = amd64 ] || [ -e "dist/cairn-image-$version-$architecture.tar.gz" ] || continue
            images+=("$REGISTRY/cairn:$version-$architecture")
            docker load --input "dist/cairn-image-$version-$architecture.tar.gz"
            docker tag "cairn:$version-$architecture" "$REGISTRY/cairn:$version-$architecture"
            docker push "$REGISTRY/cairn:$version-$architecture"
          done
          # Some Testcontainers modules read the tag as Confluent's version, and need 8 or more: 0.5.0 is also 8.5.0.
          docker buildx imagetools create --tag "$REGISTRY/cairn:$version" --tag "$REGISTRY/cairn:$((8 + ${version%%.*})).${version#*.}" \
            "${images[@]}"
          helm push "dist/cairn-$version.tgz" "oci://$REGISTRY/charts"
