#!/usr/bin/env bash
# This script checks each model exhaustively with Spin. It then breaks each of the model's rules, which must violate an
# assertion.
set -euo pipefail
models=$(realpath "$(dirname "$0")")
scratch=$(mktemp -d)
trap 'rm -rf "$scratch"' EXIT
cd "$scratch"

# check takes a model, a macro to define, and the text that Spin's report must contain.
check() {
  spin -D"$2" -a "$1" >/dev/null
  cc -O1 -w -DSAFETY -o pan pan.c
  ./pan -m1000000 >report
  if ! grep -q "$3" report || grep -Eq 'depth too small|out of memory' report; then
    cat report
    echo "$1 with $2: expected \"$3\"" >&2
    exit 1
  fi
  echo "$1 with $2: $3 after $(awk '/states, stored/ {print $1}' report) states"
}

cp "$models"/*.pml .
for model in *.pml; do
  check "$model" ALL_RULES 'errors: 0'
  for rule in $(awk '$1 == "#ifdef" {print $2}' "$model"); do
    check "$model" "$rule" 'assertion violated'
  done
done
