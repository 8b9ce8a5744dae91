# shellcheck shell=sh
# The checks before an installation replaces an earlier release. They change nothing.
# bootstrap/install sources this file, and bootstrap/package copies it into the Debian package's preinst.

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
