#!/usr/bin/env bash
# What the scripts of this folder share: three machines, a fake rAthena tree, and the programs of two releases.
# Each script is called with COMMIT STEP PROGRAMS, where COMMIT names the fixture. `Workspace` runs them, as root.
set -euo pipefail
umask 022
PATH=/usr/sbin:/usr/bin:/sbin:/bin
# Private namespaces give each run the recorded paths and addresses, and end all its processes.
[ $$ -eq 1 ] || exec unshare --net --pid --fork --mount-proc --kill-child "$0" "$@"
sources=$(realpath "$(dirname "$0")/../../..")
commit=$1 step=$2 binaries=$3 root=/run/fixture logins=0
fixture=$sources/Tests/CompatibilityTests/Released/$commit/${0##*/}.tar.xz
signed=(--passphrase-file "$root/passphrase")
# A fake cannot be a template, and the older fixtures lack this setting.
no_template=(--set supervisor.template=no)
# The sandbox cannot know which program the fake map-server starts.
host_options=(--yes --set supervisor.sandbox=off "${no_template[@]}")

on() { ip netns exec "host$1" "${@:2}"; }
ctl() { on "$1" "$root/release$1/bin/mesh-ctl" "${@:2}" --dir "$root/host$1"; }
own_sql() { mariadb --no-defaults --socket="$root/sql/socket" -Ne "$1"; }
private_sql() { mariadb --no-defaults --socket="$root/host$1/data/database/data/socket" -Ne "$2" ragnarok; }

# prints TEXT COMMAND...: the command succeeds, and its output contains the text.
prints() {
  local output
  output=$("${@:2}") && [[ $output == *"$1"* ]] && return
  echo "expected '$1' from ${*:2}, but got: $output" >&2
  return 1
}

await() {
  local deadline=$((SECONDS + 240))
  until "$@" >last-try 2>&1; do
    if [ $SECONDS -ge $deadline ]; then
      echo "never succeeded: $*" | cat - last-try >&2
      return 1
    fi
    sleep 0.5
  done
}

is_off() { [ -z "$(ip netns pids "host$1")" ]; }
power_off() { ip netns pids "host$1" | xargs -r kill -KILL; is_off "$1"; }
start_node() { on "$1" "$root/release$1/bin/mesh-node" --dir "$root/host$1" "${no_template[@]}" >>"host$1/node.log" 2>&1 & }
stop_node() { ctl "$1" leave --timeout 120s; await is_off "$1"; }

make_machines() {
  local host
  mount -t tmpfs -o mode=755 none /run
  mkdir $root
  mount --bind . $root
  cd $root
  ip link add switch type bridge
  ip link set switch up
  for host in 1 2 3; do
    ip netns add host$host
    ip link add port$host type veth peer name cable netns host$host
    ip link set port$host master switch up
    ip -n host$host address add 10.77.0.$host/24 dev cable
    ip -n host$host link set cable up
    ip -n host$host link set lo up
  done
}

# lay_out SOURCES PROGRAMS NAME: a build folder lacks the libraries that home's servers preload.
lay_out() (
  cd "$1"
  . packaging/layout.sh
  copy_release "$2" "$root/$3"
)

lay_out_released() {
  mkdir sources
  git -C "$sources" archive "$commit" packaging bootstrap extension Sources/Programs | tar -xm -C sources
  lay_out sources "$1" released
}

# use_release NAME: on all hosts. The mesh finds rAthena's servers by the names of their processes.
use_release() {
  local name
  for name in release{1,2,3}; do ln -s "$1" "$name"; done
  mkdir fakes
  for name in {login,map}-server player fakes/char-server; do ln -s "$root/$1/bin/mesh-standin" "$name"; done
  # A restore may move the char-server to another loopback address, which the fake does not read by itself.
  cat >char-server <<'END'
#!/bin/bash
address=$(sed -n 's/^bind_ip: //p' conf/import/char_conf.txt)
exec /run/fixture/fakes/char-server "$@" --bind "${address:-127.0.0.1}"
END
  chmod 755 char-server
}

# start_database HOST: the operator's own server, which is empty unless the folder sql exists.
start_database() {
  local options=(
    --no-defaults --user=root "--datadir=$root/sql/data" "--tmpdir=$root/sql" --skip-name-resolve
    --innodb-log-file-size=4M --innodb-buffer-pool-size=32M
  )
  if [ ! -d sql ]; then
    mkdir sql
    mariadb-install-db "${options[@]}" --skip-test-db >sql/server.log
  fi
  on "$1" mariadbd "${options[@]}" --bind-address=127.0.0.1 --socket=$root/sql/socket >>sql/server.log 2>&1 &
  await own_sql 'DO 1'
}

make_tree() {
  local name
  released/bin/mesh-standin install tree --map prontera
  printf '%s\n' 'userid: s1' 'passwd: p1' 'char_ip: 10.77.0.1' >tree/conf/char_athena.conf
  for name in {login,char,map}_server; do
    printf '%s\n' "$name"_{'ip: 127.0.0.1','port: 3306','id: ragnarok','pw: for-tests','db: ragnarok'}
  done >tree/conf/inter_athena.conf
  for name in char inter packet; do echo "import: conf/import/${name}_conf.txt" >>tree/conf/${name}_athena.conf; done
  echo 'feature.roulette: off' >tree/conf/battle_athena.conf
  echo 'subnet: 255.0.0.0:127.0.0.1:127.0.0.1' >tree/conf/subnet_athena.conf
  touch tree/conf/login_athena.conf
  mkdir -p tree/sql-files
  echo 'CREATE TABLE picklog (id INT);' >tree/sql-files/logs.sql
  cat >tree/sql-files/main.sql <<'END'
CREATE TABLE login (account_id INT PRIMARY KEY, userid TEXT, user_pass TEXT, sex CHAR);
CREATE TABLE `char` (char_id INT PRIMARY KEY, account_id INT);
CREATE TABLE char_reg_num (char_id INT, `key` VARCHAR(32), `index` INT, value INT);
CREATE TABLE mail (id INT PRIMARY KEY, send_id INT, send_name TEXT, dest_id INT, time INT, zeny INT);
CREATE TABLE mail_attachments (id INT PRIMARY KEY, amount INT);
CREATE TABLE vendings (id INT, map TEXT, autotrade INT);
CREATE TABLE vending_items (vending_id INT, amount INT);
CREATE TABLE buyingstores (id INT, map TEXT, autotrade INT);
CREATE TABLE buyingstore_items (buyingstore_id INT, amount INT);
CREATE TABLE notes (id INT AUTO_INCREMENT PRIMARY KEY, note VARCHAR(20)) ENGINE = MyISAM;
END
}

# The fakes run without the preloaded libraries, because they use no SQL and an idle one would count as hung.
make_servers() {
  cat >tree/login-server <<'END'
#!/bin/bash
[ "$1" != --version ] || exit 0
unset LD_PRELOAD
exec /run/fixture/login-server login-server --port "${MESH_LISTEN_PORT:-6900}" --char 10.77.0.1:6121
END
  cat >tree/char-server <<'END'
#!/bin/bash
[ "$1" != --version ] || exit 0
unset LD_PRELOAD
# mesh-home waits for this connection.
[ "$1" != --char-config ] || exec 3<>"/dev/tcp/127.0.0.1/$(sed -n 's/^login_port: //p' "$2")"
exec /run/fixture/char-server char-server --password="$(sed -n 's/^passwd: //p' conf/import/char_conf.txt)"
END
  chmod 755 tree/{login,char}-server
}

# add_extension TREE: the mesh looks for the extension's marker in the program, and cannot do so in a script.
add_extension() {
  rm -f "$1/map-server"
  gcc -s -o "$1/map-server" -xc - <<'END'
#include <unistd.h>
const char marker[] = "athena-mesh-extension/1\0template";
int main(int count, char **given) {
  char *words[64] = {"/run/fixture/map-server", "map-server"};
  for (int index = 1; index < count && index < 62; index++) words[index + 1] = given[index];
  return execv(words[0], words);
}
END
}

# set_up HOST...: host1 becomes home, with the tree's tables in its own database, and these hosts join it.
set_up() {
  local host
  echo 'a passphrase for tests only' >passphrase
  chmod 600 passphrase
  start_database 1
  own_sql "CREATE DATABASE ragnarok; USE ragnarok; $(cat tree/sql-files/*.sql) INSERT INTO login VALUES (1, 's1', 'p1', 'S');
    GRANT ALL ON ragnarok.* TO ragnarok@'127.0.0.1' IDENTIFIED BY 'for-tests'"
  # The fake tree has no scripts to rehearse.
  ctl 1 setup $root/tree --name host1 --no-trial "${host_options[@]}" "${signed[@]}"
  for host in "$@"; do ctl 1 invite --class 0 "${signed[@]}" >"token$host"; done
  for host in "$@"; do ctl "$host" join "$(<"token$host")" --name "host$host" "${host_options[@]}"; done
  await grep 'the operator key is locked' host1/invitations.log
  # The inviter would run until the tokens expire.
  kill "$(on 1 ss -Hltnp 'sport = 7002' | grep -Pom1 'pid=\K[0-9]+')"
}

# log_in HOME [OPTION...]: a new player enters the game through that host.
log_in() {
  logins=$((logins + 1))
  on "$1" ./player player --char "10.77.0.$1:6121" --account $((first_account + logins)) --seconds 5 "${@:2}"
}

# prepare_restore BACKUPS: leaves only the backups, and an empty database on the second machine.
prepare_restore() {
  rm -rf host{1,2,3} tree sql restored
  start_database 2
  printf '%s\n' '[client]' host=localhost protocol=socket "socket=$root/sql/socket" user=root 'password=""' >sql/admin.cnf
  ctl 2 backup verify "$root/$1"/*Z
}

restore_backup() {
  ctl 2 restore "$root/$1"/*Z $root/restored --yes --address 10.77.0.2 --client-options $root/sql/admin.cnf \
    "${no_template[@]}" "${signed[@]}"
}

# restore_without_sources BACKUPS: a fake tree cannot be built, so `restore` stops once, and goes on with the new program.
restore_without_sources() {
  if restore_backup "$1"; then
    echo 'the restore has accepted a map-server that needs a build' >&2
    return 1
  fi
  add_extension restored
  restore_backup "$1"
}

# archive FILE...
archive() {
  # MariaDB's large files are mostly zeros. Without those, xz finds what the databases have in common.
  find "$@" -type f -size +1M -exec fallocate --dig-holes {} \;
  # `place` ties a data folder to its machine.
  tar --exclude={place,map-servers,node.log,home/previous} --sparse --sort=name --numeric-owner -I 'xz -8 -T1' \
    -cf "$fixture" "$@"
}

make_machines
trap '[ $? -eq 0 ] || tail -n 25 host*/node.log >&2' EXIT
if [ "$step" = record ]; then
  first_account=2000000
  lay_out_released "$binaries"
else
  first_account=2001000
  tar --warning=no-timestamp -xpJf "$fixture"
  lay_out "$sources" "$binaries" current
fi
