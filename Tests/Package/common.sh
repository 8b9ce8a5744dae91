# shellcheck shell=bash
# Sourced by the scripts of this folder, which end with $status.
# shellcheck disable=SC2034
status=0

# check NAME COMMAND...
check() {
  if "${@:2}"; then echo "passed: $1"; else echo "failed: $1"; status=1; fi
}

# isolated COMMAND...: in an empty network namespace, where one can be made.
isolated() {
  if unshare --net true 2>/dev/null; then unshare --net sh -c 'ip link set lo up && exec "$@"' - "$@"; else "$@"; fi
}

# await COMMAND...: repeats the command until it succeeds, for two minutes at most.
await() {
  local deadline=$((SECONDS + 120))
  until "$@" >/dev/null 2>&1; do
    [ $SECONDS -lt $deadline ] || { echo "failed: waited in vain for: $*"; return 1; }
    sleep 0.2
  done
}

# fails_with WORDS COMMAND...
fails_with() {
  local output
  if ! output=$("${@:2}" 2>&1) && [[ $output == *"$1"* ]]; then return 0; fi
  echo "$output"
  return 1
}

# hurried COMMAND...: with a `date` that runs twenty times as fast, for a wait that is meant to end in vain.
hurried() {
  local folder result=0
  folder=$(mktemp -d)
  # shellcheck disable=SC2016  # the script's own command
  printf '#!/bin/sh\necho $(($(%s +%%s) * 20))\n' "$(command -v date)" >"$folder/date"
  chmod 755 "$folder/date"
  PATH=$folder:$PATH "$@" || result=$?
  rm -r "$folder"
  return $result
}

# stop_node FOLDER
stop_node() {
  flock -n "$1/data/lock" true || { kill "$(<"$1/data/lock")" && flock "$1/data/lock" true; }
}
