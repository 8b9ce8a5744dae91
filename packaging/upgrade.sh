# shellcheck shell=sh
# What happens before and after an installation replaces an earlier release. The checks change nothing.
# bootstrap/install sources this file, and bootstrap/package copies it into the scripts that upgrade a package.

# The oldest release that this one works beside.
previous_release=0.5.0

# each_game FIRST COMMAND...: runs the command with the folder of each game as its last argument, until it fails.
each_game() {
  first_game=$1
  shift
  for game_folder in "$first_game" "$first_game"@*; do
    # The folder of --game NAME ends with @NAME. A copy, such as @NAME.old, is no game.
    case ${game_folder#"$first_game"} in @*[!a-z0-9-]*) continue ;; esac
    [ ! -d "$game_folder" ] || "$@" "$game_folder" || return
  done
}

# status_field MESH_CTL FOLDER NAME: that row of the node's status. Empty if the node does not answer.
status_field() {
  "$1" status --plain --dir "$2" 2>/dev/null | awk -F '\t' -v name="$3" '$1 == name { print $2 }'
}

# node_of FOLDER: the process number of its node. Fails if none runs.
node_of() {
  number=$(head -n 1 "$1/data/lock" 2>/dev/null | tr -cd 0-9)
  [ -n "$number" ] && grep -qs '^mesh-node' "/proc/$number/comm" && ! flock -n 9 9<"$1/data/lock" && echo "$number"
}

# as_node FOLDER COMMAND...: as the node's user, and so that the mesh's programs find that folder.
as_node() (
  # The settings can move the parts of the default folder, but not those of a named one.
  [ "$1" = mesh ] || export MESH_DIR="$1"
  user=$(stat -Lc %u "$1/data") group=$(stat -Lc %g "$1/data")
  if node=$(node_of "$1"); then
    user=$(awk '$1 == "Uid:" { print $2 }' "/proc/$node/status") group=$(awk '$1 == "Gid:" { print $2 }' "/proc/$node/status")
  fi
  shift
  if [ "$(id -u)" -ne 0 ] || [ "$user" -eq 0 ]; then exec "$@"; fi
  if getent passwd "$user" >/dev/null; then groups=--init-groups; else groups=--clear-groups; fi
  exec setpriv --reuid="$user" --regid="$group" $groups "$@"
)

# check_upgrade VERSION NEW_NODE FOLDER: fails, and says why, if the node of that folder must keep the installed
# release. Relative paths in its settings start at the working folder.
check_upgrade() {
  [ -d "$3/data" ] || return 0
  command_line=/dev/null
  if node=$(node_of "$3"); then
    command_line=/proc/$node/cmdline
    if [ "$(printf '%s\n' $previous_release "$1" | sort -V | head -n 1)" != $previous_release ]; then
      echo "athena-mesh: the node of $3 runs version $1, and this release works only beside $previous_release." >&2
      echo "Upgrade all hosts to $previous_release first, or stop the nodes of all hosts. Nothing was changed." >&2
      return 1
    fi
  fi
  tail -z -n +2 "$command_line" | as_node "$3" xargs -0 "$2" --check-upgrade && return 0
  echo "athena-mesh: the new release cannot run the node of $3. Correct that, and repeat the upgrade. Nothing was changed." >&2
  return 1
}

# operators_hosts MESH_CTL FOLDER: the names of the class 0 hosts. The reply's keys are sorted.
operators_hosts() {
  "$1" members --json --dir "$2" | grep -oE '"name": ?"[^"]*"|"trust_class": ?[0-9]+' |
    awk -F '"' '$2 == "name" { name = $4 } $3 ~ /^: ?0$/ { print name }'
}

# disturbances MESH_CTL FOLDER NAME: one line for each other class 0 host that is away, drained or not ready to be home.
# Volunteers do not count, because they come and go as they like.
disturbances() {
  {
    operators_hosts "$1" "$2"
    "$1" ring --plain --dir "$2" | awk -F '\t' '$NF ~ /^drain/ { print $1, "is", $NF }' | sort
    "$1" members --plain --dir "$2" | awk -F '\t' '$1 ~ /^[SXL]/ { print $2, "is away" }' | sort
  } | awk -v own="$3" 'NF == 1 { counts[$1] = 1 } NF > 1 && $1 != own && $1 in counts'
  "$1" status --plain --dir "$2" | awk -F '\t' '$2 == "M453" { print "a home candidate is catching up"; exit }'
}

# await_turn MESH_CTL FOLDER NAME: returns when no other host is upgrading, and leaves what remains in $lasting.
# What has not changed for three minutes is no upgrade in progress. Only a drain may take fifteen.
# Fails if a host stays away, because the same upgrade may have ended it, and at the time $turn_deadline.
await_turn() {
  since=$(date +%s) shown=''
  while seen=$(disturbances "$@" 2>/dev/null) && [ "$(date +%s)" -lt "$turn_deadline" ]; do
    if [ -n "$seen" ] && [ "$seen" != "$lasting" ]; then
      if [ "$seen" != "$shown" ]; then
        since=$(date +%s) shown=$seen
        echo "athena-mesh: waiting, because $(printf '%s\n' "$seen" | head -n 1)" >&2
      fi
      case $seen in *draining*) patience=900 ;; *) patience=180 ;; esac
      if [ $(($(date +%s) - since)) -lt $patience ]; then
        sleep 1
        continue
      fi
    fi
    lasting=$seen
    away=$(printf '%s\n' "$seen" | grep -m 1 ' is away$') || return 0
    echo "athena-mesh: the upgrade stops here, because $away. Nothing was changed." >&2
    echo "Bring that host back, or revoke it if it is lost, and repeat the upgrade. To upgrade without it, first run: mesh-ctl leave --dir $2" >&2
    return 1
  done
  echo "athena-mesh: this host has waited an hour for its turn. Nothing was changed. See \`mesh-ctl status\`, and repeat the upgrade." >&2
  return 1
}

# take_turn MESH_CTL FOLDER: waits until no other host is upgrading, and moves this one's players and shards away.
# The drain also tells the other hosts to wait. The installed release does this, because its node needs its own helpers.
take_turn() {
  own=$(status_field "$1" "$2" name)
  [ -n "$own" ] || return 0
  turn_deadline=$(($(date +%s) + 3600)) lasting=''
  # The ring omits hosts that are away, so this host may seem to be the only one.
  await_turn "$1" "$2" "$own" || return
  ring=$("$1" ring --plain --dir "$2" 2>/dev/null | sort)
  [ "$(printf '%s\n' "$ring" | wc -l)" -gt 1 ] || return 0
  # The operator's own drain outlasts the upgrade.
  if [ ! -d "$2/data/upgrade-drain" ] && printf '%s\n' "$ring" | awk -F '\t' -v own="$own" '$1 == own { print $NF }' | grep -q ^drain; then
    return 0
  fi
  rank=$(printf '%s\n' "$ring" | awk -F '\t' -v own="$own" '$1 == own { print (NR - 1) % 8; exit }')
  while :; do
    # Hosts that have waited together go in the order of their names.
    sleep $((${rank:-0} * 4))
    if [ "$(disturbances "$1" "$2" "$own" 2>/dev/null)" = "$lasting" ]; then
      mkdir -p "$2/data/upgrade-drain" || return
      "$1" drain --yes --detach --dir "$2" >/dev/null 2>&1 || true
      sleep 6
      # If two have begun at once, the first name wins.
      disturbances "$1" "$2" "$own" 2>/dev/null | grep -vxF "$lasting" |
        awk -v own="$own" '/ is away$/ || $3 ~ /^drain/ && $1 "" < own "" { found = 1 } END { exit !found }' || break
      end_turn "$1" "$2" || return
    fi
    await_turn "$1" "$2" "$own" || return
  done
  echo "athena-mesh: moving the players and shards of $own to other hosts" >&2
  await_drain "$1" "$2" || echo "athena-mesh: warning: $own is not empty, so some players must wait for a map-server" >&2
}

# await_drain MESH_CTL FOLDER: returns when all has moved that can. Fails after fifteen minutes.
await_drain() {
  deadline=$(($(date +%s) + 900))
  while [ "$(date +%s)" -lt $deadline ]; do
    progress=$(timeout --foreground 15 "$1" drain --yes --json --dir "$2" 2>/dev/null) && return 0
    # The last part of a single home cannot move (3).
    case $? in 3) return 0 ;; 124) ;; *) return 1 ;; esac
    # The drain of 0.5.0 waits for ever for a replica that no other host may take, and for the steward's own door.
    printf '%s\n' "$progress" | tail -n 1 | grep -E '"shards": ?0\b' | grep -qvE '"players"|being copied' && return 0
    sleep 1
  done
  return 1
}

# within_two_minutes COMMAND...: repeats the command until it succeeds.
within_two_minutes() {
  deadline=$(($(date +%s) + 120))
  until "$@" >/dev/null 2>&1; do
    [ "$(date +%s)" -lt $deadline ] || return 1
    sleep 1
  done
}

# end_turn MESH_CTL FOLDER: ends the drain of take_turn.
end_turn() {
  [ -d "$2/data/upgrade-drain" ] || return 0
  within_two_minutes "$1" undrain --dir "$2" && rmdir "$2/data/upgrade-drain" && return 0
  echo "athena-mesh: the node of $2 is still drained. When it answers, run: mesh-ctl undrain --dir $2" >&2
  return 1
}

# has_returned MESH_CTL FOLDER: whether the node has survived its first seconds. After a turn, it must have found the others.
has_returned() {
  [ "$(status_field "$1" "$2" uptime_seconds)" -ge 3 ] || return 1
  [ ! -d "$2/data/upgrade-drain" ] || [ "$(status_field "$1" "$2" state)" = member ]
}

# await_return MESH_CTL FOLDER LOG: ends the turn of a restarted node. If the node does not return, the other hosts see
# that it stays away, and keep their release.
await_return() {
  if ! within_two_minutes has_returned "$1" "$2"; then
    echo "athena-mesh: the node of $2 has not returned with the new release. Its log: $3" >&2
    echo "Correct the cause, start the node, and repeat the upgrade here before you go on with other hosts." >&2
    return 1
  fi
  end_turn "$1" "$2"
}
