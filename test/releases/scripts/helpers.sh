# What each script in cases/ can use. It runs under `set -euo pipefail` in an empty folder, with `drydock` on its PATH.
#
#   $stack      its own name, which is also that of its project. Scripts share a cluster, so it touches no other stack.
#   $public     a registry that anyone may use
#   $private    a registry that needs `log_in`
#
# A script reports facts with `step`, `observe` and `check`. A fact must not vary between runs: no times, IDs or digests.

report() { printf '%s\0%s\0' "$1" "$2" >>"$RESULTS/facts"; }

# step NAME COMMAND...: reports the exit code, and keeps the output for `says` in differences.ts.
step() {
  local code=0
  "${@:2}" >"$RESULTS/$1.output" 2>&1 || code=$?
  cat "$RESULTS/$1.output"
  report "$1" "exit $code"
}

# observe NAME COMMAND...: reports the standard output of a command that has to succeed.
observe() {
  local output
  output=$("${@:2}")
  report "$1" "$output"
}

# check NAME COMMAND...: reports whether the command succeeds.
check() {
  if "${@:2}"; then report "$1" yes; else report "$1" no; fi
}

# inside SERVICE COMMAND...: runs the command in one of the service's containers.
inside() { drydock exec "${stack}_$1" "${@:2}"; }

version_of() { inside "$1" printenv VERSION; }

# tasks_of SERVICE: the IDs of its tasks that should run.
tasks_of() { drydock service ps -q -f desired-state=running "${stack}_$1" | sort; }

# count_running SERVICE: how many of its tasks the nodes report as running.
count_running() { drydock service ps --format '{{.CurrentState}}' "${stack}_$1" | awk '/^Running/ { n++ } END { print n + 0 }'; }

node_of() { drydock service ps -f desired-state=running --format '{{.Node}}' "${stack}_$1"; }

# has_left SERVICE NODE: whether its task runs, and on another node.
has_left() {
  drydock service ps -f desired-state=running --format '{{.Node}} {{.CurrentState}}' "${stack}_$1" |
    awk -v old="$2" '$1 != old && $2 == "Running" { found = 1 } END { exit !found }'
}

# Like sleep, but on the cluster's clock, so that the result does not depend on the speed of the host.
sleep_in_cluster() { drydock run --rm alpine:3.20 sleep "$1"; }

# Saves what `docker login` would.
log_in() {
  mkdir -p ~/.docker
  printf '{ "auths": { "%s": { "auth": "%s" } } }' "$private" "$(printf ci:secret | base64)" >~/.docker/config.json
}

# push_image TAG VERSION [DOCKERFILE LINE]: builds an image with that VERSION, and pushes it.
push_image() {
  local context
  context=$(mktemp -d)
  printf '%s\n' "FROM alpine:3.20" "ENV VERSION=$2" "LABEL tag=$1" "${3:-}" 'STOPSIGNAL SIGKILL' 'CMD ["sleep", "1000d"]' >"$context/Dockerfile"
  drydock build --quiet --tag "$1" "$context"
  drydock push --quiet "$1"
}
