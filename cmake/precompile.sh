#!/usr/bin/env bash
# usage: precompile.sh SOURCE_DIR COMPILER ARGUMENT...
# Runs the compiler. A precompiled header contains the paths of its checkout, so this also writes HEADER.sum, a checksum
# of the preprocessed text without those paths. ccache reads that instead of the header, so checkouts share one cache.
set -euo pipefail
source_dir=$1
shift
"$@"

preprocess=()
while [ $# -gt 0 ]; do
  case "$1 ${2:-}" in
    "-o "*) output=$2; shift ;;
    "-MT "* | "-MF "* | "-Xclang -emit-pch") shift ;;
    "-MD "* | "-c "*) ;;
    *) preprocess+=("$1") ;;
  esac
  shift
done
case "$output" in
  *.pch | *.gch)
    "${preprocess[@]}" -E -dD -w | FROM=$source_dir perl -pe 's/\Q$ENV{FROM}\E//g' | sha256sum >"$output.sum" ;;
esac
