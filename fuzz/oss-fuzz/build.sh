#!/bin/bash -eu
# What OSS-Fuzz and ClusterFuzzLite run: it builds each fuzz target into $OUT, with its seeds, words and options.
# They set the variables; scripts/oss-fuzz runs this file on any machine. QUORUMOR_TARGETS: some targets instead of all.

# From its sources: the packaged library has no instruments, and is made for another C++ runtime.
cmake -S "$SRC/capnproto" -B "$WORK/capnproto" -G Ninja -DCMAKE_BUILD_TYPE=None -DBUILD_TESTING=OFF \
  -DWITH_OPENSSL=OFF -DWITH_ZLIB=OFF -DCMAKE_POLICY_VERSION_MINIMUM=3.5
cmake --build "$WORK/capnproto" --target kj capnp

re2=()
if [ -d "$SRC/re2" ]; then  # for the same reason; a local run uses the packaged runtime and library
  cmake -S "$SRC/re2" -B "$WORK/re2" -G Ninja -DCMAKE_BUILD_TYPE=None -DRE2_BUILD_TESTING=OFF
  cmake --build "$WORK/re2" --target re2
  re2=("-DRe2_LIBRARY=$WORK/re2/libre2.a" "-DRe2_INCLUDE_DIR=$SRC/re2")
fi

names=${QUORUMOR_TARGETS:-$(sed -n 's/^  "\([A-Za-z0-9_]*\)|.*/\1/p' "$SRC/quorumor/fuzz/CMakeLists.txt")}
# --as-needed: spdlog names the shared libfmt, which no target uses, and which the runners lack.
cmake -S "$SRC/quorumor" -B "$WORK/quorumor" -G Ninja -DCMAKE_BUILD_TYPE=None -DQUORUMOR_TESTS=OFF \
  -DQUORUMOR_STATIC=ON -DCMAKE_EXE_LINKER_FLAGS="-static-libstdc++ -static-libgcc -Wl,--as-needed" \
  -DQUORUMOR_FUZZ=ON "-DQUORUMOR_FUZZ_ENGINE=$LIB_FUZZING_ENGINE" "${re2[@]}" \
  "-DCapnProto_capnp_IMPORTED_LOCATION=$(find "$WORK/capnproto" -name libcapnp.a)" \
  "-DCapnProto_kj_IMPORTED_LOCATION=$(find "$WORK/capnproto" -name libkj.a)"
cmake --build "$WORK/quorumor" --target $(printf 'fuzz_%s ' $names)

for name in $names; do
  cp "$WORK/quorumor/fuzz/fuzz_$name" "$OUT/"
  (cd "$SRC/quorumor/fuzz/corpus/$name" && cmake -E tar cf "$OUT/fuzz_${name}_seed_corpus.zip" --format=zip -- *)
  for kind in dict options; do
    if [ -e "$SRC/quorumor/fuzz/$name.$kind" ]; then
      cp "$SRC/quorumor/fuzz/$name.$kind" "$OUT/fuzz_$name.$kind"
    fi
  done
done
