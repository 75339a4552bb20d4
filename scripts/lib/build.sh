# Sourced by the scripts beside it: a place to stand, and one way to build a preset with progress.
cd "$(dirname "${BASH_SOURCE[0]}")/../.."
jobs=${CMAKE_BUILD_PARALLEL_LEVEL:-$(nproc 2>/dev/null || echo 1)}

say() { printf '\n==> %s\n' "$*"; }

# no_arguments "$@": prints the script's opening comment for --help, and refuses anything else.
no_arguments() {
  local script="scripts/${0##*/}"
  case "$*" in
    "") ;;
    -h | --help) exec sed -n '2,/^[^#]/s/^# \?//p' "$script" ;;
    *) echo "quorumor: $script takes no argument, not: $*" >&2; exit 2 ;;
  esac
}

# build PRESET [TARGET...]
build() {
  local preset=$1
  shift
  cmake --preset "$preset" >"build-$preset.log" 2>&1 || { cat "build-$preset.log"; return 1; }
  rm -f "build-$preset.log"
  cmake --build --preset "$preset" -j "$jobs" ${1:+--target "$@"}
}
