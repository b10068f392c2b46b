# shellcheck shell=bash
# Runs named steps, goes on after one that fails, and reports at the end. Declare them with `step`, then call `run_steps "$@"`.
set -euo pipefail

declare -A needs=() commands=() results=()
steps=() chosen=() times=() problems=()
# The file in which a step names its tests that have failed.
FAILED_TESTS=$(mktemp)
export FAILED_TESTS
# What to remove at the end.
temporary=("$FAILED_TESTS")
# The folder in which each step that has passed leaves its time. Empty if nothing is remembered.
passed_dir=

# Lets a later run go on where this one ends. That holds only for a commit, and never with uncommitted files.
remember_passes() {
  commit=$(git rev-parse HEAD)
  if is_at_commit; then passed_dir=$(git rev-parse --git-path "ci-passed/$commit"); mkdir -p "$passed_dir"
  else echo 'There are uncommitted files, so this run neither uses nor keeps results.'; fi
}

is_at_commit() { [ "$(git rev-parse HEAD)" = "$commit" ] && [ -z "$(git status --porcelain)" ]; }

# setup NAME NEED... -- COMMAND...: declares work that only runs if a step needs it.
setup() {
  local name=$1
  needs[$name]=
  shift
  while [ "$1" != -- ]; do needs[$name]+=" $1"; shift; done
  shift
  commands[$name]=$(printf '%q ' "$@")
}

# step NAME NEED... -- COMMAND...: declares a step. Steps run in this order, each in a subshell of its own.
step() {
  steps+=("$1")
  setup "$@"
}

# run_once NAME: runs a step after its needs, unless it has a result already.
# Never call this in a condition or with && or ||. Bash would ignore `set -e` in the step, which then goes on after a failure.
run_once() {
  local name=$1 need began code
  [ -z "${results[$name]:-}" ] || return 0
  [ -z "$passed_dir" ] || rm -f "$passed_dir/${name/\//-}"
  for need in ${needs[$name]}; do
    run_once "$need"
    [ "${results[$need]}" != passed ] || continue
    results[$name]=blocked
    problems+=("$name did not run, because it needs $need.")
    return 0
  done
  printf '\n== %s, after %d s\n' "$name" "$SECONDS"
  began=$SECONDS
  : >"$FAILED_TESTS"
  set +e
  (set -e; eval "${commands[$name]}")
  code=$?
  set -e
  times+=("$(printf '%5d s  %s' $((SECONDS - began)) "$name")")
  results[$name]=passed
  if [ "$code" = 0 ]; then
    if [ -n "$passed_dir" ] && is_at_commit; then echo "${times[-1]}" >"$passed_dir/${name/\//-}"; fi
    return 0
  fi
  results[$name]=failed
  problems+=("$name failed with exit code $code.")
  [ ! -s "$FAILED_TESTS" ] || problems+=("$(sed 's/^/  /; 20q' "$FAILED_TESTS")")
}

# Prints the time by step and all failures, also after an interruption.
report() {
  local name to_repeat=()
  for name in "${chosen[@]}"; do [ "${results[$name]:-}" = passed ] || to_repeat+=("$name"); done
  printf '\n== time by step\n'
  printf '%s\n' "${times[@]}" "$(printf '%5d s  in all' "$SECONDS")"
  [ ${#to_repeat[@]} -gt 0 ] || return 0
  printf '\n== not passed\n'
  printf '%s\n' "${problems[@]}" 'To repeat these steps:' "  $0 ${to_repeat[*]}"
}

is_in() { [[ $1 != *' '* && " ${*:2} " == *" $1 "* ]]; }

# run_steps [NAME...]: runs these steps, or all that have yet to pass. NAME also stands for all steps NAME/PART.
# Exits with 1 if one has not passed, and with 2 if a name is unknown.
run_steps() {
  local name
  for name; do
    is_in "$name" "${steps[@]}" "${steps[@]%/*}" && continue
    printf 'There is no step "%s", so nothing was run. The steps are:\n  %s\n' "$name" "${steps[*]}" >&2
    exit 2
  done
  for name in "${steps[@]}"; do
    if [ $# = 0 ] || is_in "$name" "$@" || is_in "${name%/*}" "$@"; then chosen+=("$name"); fi
    if [ $# = 0 ] && [ -n "$passed_dir" ] && [ -s "$passed_dir/${name/\//-}" ]; then
      results[$name]=passed
      times+=("$(cat "$passed_dir/${name/\//-}"), in an earlier run")
    fi
  done
  # A test runner ends with an exit code after Ctrl-C, and the next step would start.
  trap 'exit 130' INT
  for name in "${chosen[@]}"; do run_once "$name"; done
  for name in "${chosen[@]}"; do [ "${results[$name]}" = passed ] || exit 1; done
}

trap 'rm -rf "${temporary[@]}"; [ ${#chosen[@]} = 0 ] || report' EXIT
