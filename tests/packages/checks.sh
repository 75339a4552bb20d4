# shellcheck shell=bash
# Assertions for the scripts in this folder.

fail() {
  echo "FAILED: $*" >&2
  exit 1
}

# expect PATTERN COMMAND...: the command succeeds and prints a line that matches the extended regular expression.
expect() {
  local pattern=$1 printed
  shift
  printed=$("$@" 2>&1) || fail "$* exited with $?: $printed"
  grep -Eq -- "$pattern" <<<"$printed" || fail "$* did not print '$pattern' but: $printed"
}

# quietly COMMAND...: shows the command's output only if it fails.
quietly() { expect '' "$@"; }

# check_host QUORUMOR HOST: a program built from consumer/host.cpp runs a node, and catches the library's exception.
check_host() {
  local folder
  folder=$(mktemp -d)
  quietly "$1" authority init --label consumer --out "$folder/authority"
  quietly "$1" node init --dir "$folder/node"
  quietly "$1" authority admit --authority "$folder/authority" --name inside --dir "$folder/node" --role keymaster
  expect '^inside alive$' "$2" "$folder/node"
  expect '^caught: .*does not exist' "$2" "$folder/missing"
  rm -r "$folder"
}
