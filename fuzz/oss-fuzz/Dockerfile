# The image in which OSS-Fuzz and ClusterFuzzLite build the fuzz targets. This repository has no public address yet, so
# its source comes from the build's context, the repository's root. Once it has one, OSS-Fuzz needs `git clone` there.
FROM gcr.io/oss-fuzz-base/base-builder:ubuntu-24-04
RUN apt-get update && apt-get install -y --no-install-recommends capnproto libboost1.83-dev libc-ares-dev \
    libcapnp-dev libcli11-dev libfmt-dev libmsgpuck-dev libre2-dev libsodium-dev libspdlog-dev libssl-dev \
    libkainjow-mustache-dev libtomlplusplus-dev ninja-build pkg-config
# The image has its own clang, but its CMake is too old.
RUN pip3 install 'cmake==4.4.*'
# The version that the packages above have.
RUN git clone --depth 1 --branch v1.0.1 https://github.com/capnproto/capnproto $SRC/capnproto
# The last release that needs no Abseil.
RUN git clone --depth 1 --branch 2023-03-01 https://github.com/google/re2 $SRC/re2
COPY . $SRC/quorumor
WORKDIR $SRC/quorumor
COPY fuzz/oss-fuzz/build.sh $SRC/build.sh
