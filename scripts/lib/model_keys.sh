#!/usr/bin/env bash
# Checks model/keys.pv with ProVerif, for scripts/model. Exits 1 unless every run has its expected results.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../.."
readonly seconds=100

# SWITCHES | questions that must be proved | questions on which ProVerif must find an attack
readonly runs=(
  "                                          | frames streams key_2 key_3 |"
  "FAULT_EXPORTER                            |                         | streams key_2"
  "LIAR DISKS                                | frames streams authentic | key_3"

  "LIAR DISKS MEMORY                         | old_frames old_streams  | new_frames new_streams"
  "KEYS MEMORY VICTIM=keymaster              | old_frames old_streams  | new_frames"
  "PASSIVE KEYS MEMORY FAULT_RENEWAL         |                         | old_frames"
  "PASSIVE KEYS MEMORY FAULT_WIPE            |                         | old_frames"
  "PASSIVE KEYS MEMORY FAULT_SEED            |                         | old_frames old_streams"
  "PASSIVE KEYS MEMORY FAULT_REOPEN          |                         | old_streams"

  "PASSIVE COPY KEYS                         | new_frames new_streams  | old_frames old_streams stale_frames"
  "PASSIVE COPY NO_TUNNELS                   | key_3                   | key_2"
  "PASSIVE COPY NO_TUNNELS VICTIM=keymaster  | key_3 new_frames        | key_2"
  "PASSIVE COPY                              |                         | key_3"
  "PASSIVE COPY ORDER                        | key_3                   | key_2"
  "COPY                                      |                         | new_frames new_streams key_3"
  "PASSIVE COPY NO_TUNNELS FAULT_RENEWAL     |                         | new_frames key_3"
  "PASSIVE COPY NO_TUNNELS FAULT_ENTROPY     |                         | new_frames new_streams key_3"
  "PASSIVE COPY NO_TUNNELS FAULT_REOPEN      |                         | new_streams"

  "PASSIVE QUANTUM                           | hybrid_streams          | frames_3"
  "QUANTUM ORDER LEAK=e1                     | hybrid_streams frames_2 frames_3 key_2 | classical_streams frames_1"
  "PASSIVE QUANTUM ORDER LEAK=e2             |                         | frames_3"
  "PASSIVE QUANTUM ORDER LEAK=e3             |                         | frames_2"
  "PASSIVE QUANTUM ORDER DISKS               | hybrid_streams          | frames_2"
  "PASSIVE QUANTUM ORDER COPY                |                         | frames_3"
  "PASSIVE QUANTUM ORDER FAULT_CLASSICAL_TLS |                         | frames_2 frames_3"
  "PASSIVE QUANTUM ORDER FAULT_FIRST_KEY     |                         | frames_2 frames_3"
  "PASSIVE QUANTUM ORDER FAULT_MIXING        |                         | frames_3"
)

# answers FILE: prints each question of FILE.pv with the two results of its queries. A result is "true", "false" (with
# a trace) or "cannot".
answers() {
  paste <(sed -n 's/.*(\* question \([a-z0-9_]*\) \*)$/\1/p' "$1.pv") \
        <(sed -nE 's/^RESULT [^(].* (is (true|false)|(cannot) be proved)\.$/\2\3/p' "$1.log" | paste - -)
}

# check RUN: prints its results, and returns 1 if one is not as expected.
check() {
  local switches proved attacked file question results wrong=""
  { read -ra switches; read -ra proved; read -ra attacked; } <<<"${1//|/$'\n'}"
  file=build/model/keys$(printf -- '-%s' "${switches[@]:-outsider}")
  cpp -P -w -undef "${switches[@]/#/-D}" model/keys.pv |
    awk -v asked=" ${proved[*]} ${attacked[*]} " '!/\(\* question [a-z0-9_]* \*\)$/ || index(asked, " " $(NF - 1) " ")' >"$file.pv"
  timeout "$seconds" proverif "$file.pv" >"$file.log" 2>&1 || wrong=" (ProVerif failed or timed out)"
  results=$(answers "$file")
  for question in "${proved[@]}"; do
    # Each line of the question must be proved, and its plaintext must be delivered.
    [ "$(grep -w "^$question" <<<"$results" | cut -f 2- | sort -u)" = $'true\tfalse' ] || wrong+=" $question"
  done
  for question in "${attacked[@]}"; do
    grep -q "^$question"$'\tfalse' <<<"$results" || wrong+=" $question"
  done
  if [ -n "$wrong" ]; then
    echo "quorumor: model keys ${switches[*]}: unexpected result for$wrong; see $file.log" >&2
    return 1
  fi
  printf 'keys %-42s proved: %s; attacks: %s\n' "${switches[*]}" "${proved[*]:-none}" "${attacked[*]:-none}"
}

if ! command -v proverif >/dev/null; then
  echo "quorumor: proverif is not installed; see model/README.md" >&2
  exit 1
fi
printf '\n==> the model of keys, with %s\n' "$(proverif -help | sed -n '1s/\. .*//p')"
mkdir -p build/model
failures=0
for run in "${runs[@]}"; do
  check "$run" || failures=$((failures + 1))
done
[ "$failures" -eq 0 ]
