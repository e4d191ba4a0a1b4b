# SPDX-License-Identifier: Apache-2.0
# docker build --tag cairn --file docker/Dockerfile .
FROM debian:12-slim AS build
WORKDIR /source
COPY scripts/install-packages scripts/
RUN scripts/install-packages --build-only
# Only what is compiled: a change of what is in docker/ compiles nothing anew.
COPY CMakeLists.txt CMakePresets.json ./
COPY bench bench
COPY cmake cmake
COPY include include
COPY src src
# The commit that --version prints; the build context has no git repository.
ARG CAIRN_COMMIT=
RUN cmake --preset release -D CCACHE=OFF -D "CAIRN_COMMIT=$CAIRN_COMMIT" \
    && cmake --build --preset release --target cairnd cairn \
    && cmake -D objcopy=objcopy -D program=build/release/bin/cairnd -D output=build/symbols/cairnd.debug -P cmake/write_symbols.cmake \
    && strip build/release/bin/cairnd build/release/bin/cairn

FROM debian:12-slim AS system
# netcat and BusyBox's wget and ps: what health checks and start scripts of others call.
# curl, jq and openssl: what the scripts of the Helm chart call.
RUN apt-get update -qq && DEBIAN_FRONTEND=noninteractive apt-get install -y -qq --no-install-recommends \
    busybox ca-certificates curl jq libcurl4 libfmt9 libgssapi-krb5-2 libisal2 liblz4-1 libpcre2-8-0 libpugixml1v5 libre2-9 \
    libsnappy1v5 libspdlog1.10 libssl3 libstdc++6 libyaml-cpp0.7 libzstd1 netcat-openbsd openssl zlib1g \
    && rm -rf /var/lib/apt/lists/* /var/cache/apt/* /var/cache/debconf/* /var/lib/dpkg/*-old /var/log/apt/* /var/log/dpkg.log \
    /var/lib/dpkg/info/*.symbols /usr/share/man/* /usr/share/bash-completion /usr/share/zsh /usr/lib/*/gconv \
    && find /usr/share/doc -type f ! -name copyright -delete

# One layer, so that the files that were replaced or deleted above take no space.
FROM scratch
COPY --from=system / /
ENV PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin
COPY --from=build /source/build/release/bin/cairnd /source/build/release/bin/cairn /usr/local/bin/
COPY --from=build /source/build/symbols/cairnd.debug.gz /usr/local/lib/cairn/
COPY docker/single.properties /etc/cairn/
COPY docker/client-files docker/health docker/layout docker/probe docker/run docker/start /usr/local/lib/cairn/
RUN /usr/local/lib/cairn/layout && cairnd --version

# The user cairn; as a number, for Kubernetes can only tell from that that it is not root.
USER 1000
WORKDIR /var/lib/cairn
# Without log.dirs the data is in /var/lib/cairn, or on the volume of a composition for another image.
ENV XDG_DATA_HOME=/var/lib
VOLUME /var/lib/cairn
# Clients, controllers, metrics and health.
EXPOSE 9092 9093 9404
# docker/probe sets the pace. With a start period, newer engines would wait 5 s for the first check.
HEALTHCHECK --interval=500ms --timeout=5s --retries=20 CMD ["/usr/local/lib/cairn/probe"]
ENTRYPOINT ["/usr/local/lib/cairn/start"]
