# The agent's image. From the root of the checkout:
#
#   docker build -f packaging/container/Dockerfile -t quorumor .
#
# With podman, add --format docker, or the image has no health check.
ARG BASE=debian:12-slim

# Debian 12's compiler and CMake are too old.
FROM docker.io/condaforge/miniforge3 AS toolchain
COPY scripts/install-toolchain /
RUN QUORUMOR_CONDA=conda /install-toolchain /toolchain

FROM ${BASE} AS build
COPY --from=toolchain /toolchain /
WORKDIR /src
COPY scripts/prepare scripts/prepare
RUN ldconfig && scripts/prepare
COPY . .
RUN cmake --preset release -DQUORUMOR_TESTS=OFF -DQUORUMOR_BENCH=OFF && \
    cmake --build --preset release --target quorumor && strip build/release/bin/quorumor && \
    python3 scripts/lib/notices.py image >NOTICE

# Debian instead of an empty base, because handlers need a shell.
FROM ${BASE}
# Docker gives a new volume the owner of the directory that it covers. compose.yaml uses all but the first.
RUN groupadd --gid 7947 quorumor && \
    useradd --uid 7947 --gid 7947 --home-dir /var/lib/quorumor --shell /usr/sbin/nologin quorumor && \
    install -d -o quorumor -g quorumor -m 700 /var/lib/quorumor /var/lib/quorumor-authority /var/lib/quorumor-invitation \
        /var/lib/quorumor-2 /var/lib/quorumor-3 /var/lib/quorumor-4
COPY --from=build /src/build/release/bin/quorumor /usr/local/bin/quorumor
COPY --from=build /src/LICENSE /src/NOTICE /usr/local/share/doc/quorumor/
# Numeric, so that Kubernetes can verify runAsNonRoot.
USER 7947:7947
# Inside the volume, whose root may belong to root and be open to all.
ENV QUORUMOR_DIR=/var/lib/quorumor/node
VOLUME /var/lib/quorumor
EXPOSE 7947/udp 7947/tcp 9947/tcp
HEALTHCHECK --interval=10s --start-period=30s CMD ["quorumor", "status"]
ENTRYPOINT ["quorumor"]
CMD ["agent"]
