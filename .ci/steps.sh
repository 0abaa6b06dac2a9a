# shellcheck shell=bash
# Runs and times the steps of .ci/run, and reports the result when the script exits. A step that fails ends the script.

work=$PWD/target/ci
declare -A running

# Restarts the script with the remaining arguments and the timeout $1, so that a hang outside of a test is a failure too.
limit() { [[ -n ${CI_HAS_TIMEOUT:-} ]] || CI_HAS_TIMEOUT=yes exec timeout --verbose --kill-after=1m "$1" bash .ci/run "${@:2}"; }

# Begins the tier or part named $1.
begin() {
  tier=$1
  export -n MAVEN_ARGS # every run of Maven would read it, but it is meant only for the one that has the tests
  rm -rf "$work" ./{*,*/*,*/*/*}/target/{surefire,failsafe,playwright}-reports e2e/consumers/target/build
  mkdir -p "$work"
  trap 'exit 124' TERM
  trap end EXIT
}

end() {
  local status=$? group
  for group in "${running[@]}"; do
    kill -- "-$group" 2>/dev/null || true
  done
  [[ ! -e $work/dockerd.pid ]] || kill "$(<"$work/dockerd.pid")"
  [[ -z ${current_step:-} ]] || record_step
  .ci/report "$tier" "$status" "${current_step:-}"
  exit
}

# Runs the remaining arguments as the step named $1.
step() {
  current_step=$1 step_began=$SECONDS
  printf '\n== %s (at %d s)\n' "$1" "$SECONDS"
  "${@:2}"
  record_step
  current_step=
}

record_step() { printf '%d\t%s\n' $((SECONDS - step_began)) "$current_step" >>"$work/times.tsv"; }

# Like step, but in the background and at the lowest priority, on the CPU time that other steps leave idle. Only for work that
# needs no fixed port and has no deadline.
start() {
  set -m
  nice -n 19 "${@:2}" </dev/null >"$work/$1.log" 2>&1 &
  running[$1]=$!
  set +m
}

# Waits for the background step named $1, and prints its output. Only the wait counts as its time.
finish() { step "$1" await "$1"; }

await() {
  local status=0
  wait "${running[$1]}" || status=$?
  unset 'running[$1]'
  cat "$work/$1.log"
  return "$status"
}
