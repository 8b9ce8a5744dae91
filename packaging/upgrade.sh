# shellcheck shell=sh
# What happens before and after an installation replaces an earlier release. The checks change nothing.
# bootstrap/install sources this file, and bootstrap/package copies it into the scripts that upgrade a package.

# plain_field NAME: the value of that row of `--plain` output, without quotes.
plain_field() {
  awk -F '\t' -v name="$1" '$1 == name { print $2 }' | sed '/^".*"$/{s/^"//; s/"$//; s/\\\(.\)/\1/g;}'
}

# lacks_extension MESH_CTL FOLDER STATUS: whether the node of that folder runs map-servers without the extension.
lacks_extension() {
  [ -d "$2/data/map-servers" ] && [ ! -e "$2/data/upgrade-checked" ] || return 1
  # Only a running node can tell what is behind a wrapper script.
  case $(printf '%s\n' "$3" | plain_field extension) in absent | mismatch) return 0 ;; esac
  settings=$("$1" config show --plain --dir "$2" 2>/dev/null) || return 1
  [ "$(printf '%s\n' "$settings" | plain_field p2p_settings.enable)" != no ] || return 1
  tree=$(printf '%s\n' "$settings" | plain_field p2p_settings.supervisor.rathena_dir)
  [ -d "$tree" ] || return 1
  program=$tree/map-server deployed=$2/data/game-files/live$(realpath "$tree")/map-server
  if [ -e "$2/data/game-files/live-version" ] && [ -e "$deployed" ]; then program=$deployed; fi
  # Since 0.4.0, the word `template` follows the version. A stopped game gets the new extension after the upgrade.
  marker='athena-mesh-extension/[0-9]'
  [ -z "$3" ] || marker=$marker.template
  [ -r "$program" ] && [ "$(head -c 2 "$program" | tr -d '\0')" != '#!' ] &&
    ! LC_ALL=C grep -qa "$marker" "$program"
}

# check_upgrade VERSION MESH_CTL FOLDER: fails, and says why, if the node of that folder must keep the installed
# release. Relative paths in its settings start at the working folder.
check_upgrade() {
  [ -d "$3/data" ] || return 0
  node_status=$("$2" status --plain --dir "$3" 2>/dev/null) || true
  if [ -n "$node_status" ] && [ "$(printf '%s\n' 0.4.0 "$1" | sort -V | head -n 1)" != 0.4.0 ]; then
    echo "athena-mesh: the node of $3 runs version $1, and this release works only beside 0.4.0." >&2
    echo "Upgrade all hosts to 0.4.0 first, or stop the nodes of all hosts. Nothing was changed." >&2
    return 1
  fi
  lacks_extension "$2" "$3" "$node_status" || return 0
  case ${3##*/} in *@*) option=" --game ${3##*@}" ;; *) option='' ;; esac
  cat >&2 <<END
athena-mesh: the map-server of $3 lacks the extension of 0.4.0, which this release needs. Nothing was changed.
With 0.4.0, run this at home:  sudo mesh-ctl setup --extension$option
Keep this host's node running until its status shows the extension as active, and upgrade then.
For a host's own build, or behind a wrapper script, use \`mesh-ctl rathena write DIR --extension\` and rebuild.
Do the same with failover of home, and then deploy.
END
  return 1
}

# disturbances MESH_CTL FOLDER NAME: one line for each other host that is away, drained or not ready to be home.
disturbances() {
  "$1" ring --plain --dir "$2" | awk -F '\t' -v own="$3" '$1 != own && $NF ~ /^drain/ { print $1, "is", $NF }' | sort
  "$1" members --plain --dir "$2" | awk -F '\t' '$1 ~ /^[SXL]/ { print $2, "is away" }' | sort
  "$1" status --plain --dir "$2" | awk -F '\t' '$2 == "M453" { print "a home candidate is catching up"; exit }'
}

# await_turn MESH_CTL FOLDER NAME: returns when no other host is upgrading, and leaves what remains in $lasting.
# What has not changed for three minutes has another cause. Only a drain may take fifteen.
await_turn() {
  since=$(date +%s) shown=''
  while seen=$(disturbances "$@" 2>/dev/null) && [ -n "$seen" ] && [ "$seen" != "$lasting" ]; do
    if [ "$seen" != "$shown" ]; then
      since=$(date +%s) shown=$seen
      echo "athena-mesh: waiting, because $(printf '%s\n' "$seen" | head -n 1)" >&2
    fi
    case $seen in *draining*) patience=900 ;; *) patience=180 ;; esac
    [ $(($(date +%s) - since)) -lt $patience ] || break
    sleep 1
  done
  lasting=$seen
}

# take_turn MESH_CTL FOLDER: waits until no other host is upgrading, and moves this one's players and shards away.
# The drain also tells the other hosts to wait. The installed release does this, because its node needs its own helpers.
take_turn() {
  own=$("$1" status --plain --dir "$2" 2>/dev/null | plain_field name)
  ring=$("$1" ring --plain --dir "$2" 2>/dev/null | sort)
  [ -n "$own" ] && [ "$(printf '%s\n' "$ring" | wc -l)" -gt 1 ] || return 0
  rank=$(printf '%s\n' "$ring" | awk -F '\t' -v own="$own" '$1 == own { print (NR - 1) % 8; exit }') lasting=''
  # The operator's own drain outlasts the upgrade.
  if [ ! -d "$2/data/upgrade-drain" ] && printf '%s\n' "$ring" | awk -F '\t' -v own="$own" '$1 == own { print $NF }' | grep -q ^drain; then
    await_turn "$1" "$2" "$own"
    return 0
  fi
  while :; do
    await_turn "$1" "$2" "$own"
    # Hosts that have waited together go in the order of their names.
    sleep $((${rank:-0} * 4))
    [ "$(disturbances "$1" "$2" "$own" 2>/dev/null)" = "$lasting" ] || continue
    mkdir -p "$2/data/upgrade-drain"
    "$1" drain --yes --detach --dir "$2" >/dev/null 2>&1 || true
    sleep 6
    # If two have begun at once, the first name wins.
    disturbances "$1" "$2" "$own" 2>/dev/null | grep -vxF "$lasting" |
      awk -v own="$own" '$3 ~ /^drain/ && $1 "" < own "" { found = 1 } END { exit !found }' || break
    end_turn "$1" "$2"
  done
  echo "athena-mesh: moving the players and shards of $own to other hosts" >&2
  # The last part of a single home cannot move (3).
  timeout --foreground 900 "$1" drain --yes --dir "$2" >/dev/null 2>&1 || [ $? -eq 3 ] ||
    echo "athena-mesh: warning: $own is not empty, so some players must wait for a map-server" >&2
}

# end_turn MESH_CTL FOLDER: ends the drain of take_turn, once the node answers.
end_turn() {
  [ -d "$2/data/upgrade-drain" ] || return 0
  deadline=$(($(date +%s) + 120))
  until "$1" undrain --dir "$2" >/dev/null 2>&1; do
    if [ "$(date +%s)" -ge $deadline ]; then
      echo "athena-mesh: warning: the node of $2 does not answer. When it runs, run: mesh-ctl undrain --dir $2" >&2
      return 0
    fi
    sleep 1
  done
  rmdir "$2/data/upgrade-drain"
}
