#!/usr/bin/env bash
# The files of a release. Sourced, in the source folder, by bootstrap/package and bootstrap/install.

# multicall.c lists them too.
swift_programs=(mesh-node mesh-ctl mesh-summary mesh-logs mesh-sql mesh-home mesh-standin mesh-dashboard)
release_programs=("${swift_programs[@]}" mesh-sandbox)

# Makes Package.swift link the C libraries' archives. A missing one fails now, and not after the compilation.
link_statically() {
  local archive
  export MESH_STATIC=1 MESH_LIBUV_ARCHIVE=libuv.a
  [ "$(gcc -print-file-name=libuv_a.a)" = libuv_a.a ] || MESH_LIBUV_ARCHIVE=libuv_a.a
  archives=("$MESH_LIBUV_ARCHIVE" libsodium.a liblz4.a libz.a libsqlite3.a)
  for archive in "${archives[@]}"; do
    [ -f "$(gcc -print-file-name="$archive")" ] || { echo "error: this system has no static library $archive" >&2; return 69; }
  done
}

# link_programs BUILD: links the objects of that build into the programs of a release, and prints their folder.
link_programs() {
  local folder=$1/linked program others
  link_statically || return
  rm -rf "$folder"
  mkdir "$folder" || return
  cc -O2 -fPIE -c -o "$folder/multicall.o" packaging/multicall.c || return
  for program in "${swift_programs[@]}"; do cat "$1/$program.product/Objects.LinkFileList"; done | sort -u >"$folder/objects"
  # The objects were compiled for the shared runtime, so they do not name all of its archives.
  # shellcheck disable=SC2016  # the loader's variable
  swiftc -static-stdlib -use-ld=lld -Xlinker --gc-sections -Xlinker --strip-all -o "$folder/multicall" \
    -Xlinker -rpath -Xlinker '$ORIGIN/../lib/mariadb' -Xlinker --wrap=mysql_init \
    "$folder/multicall.o" "@$folder/objects" "${archives[@]/#/-l:}" -lmariadb \
    -l_FoundationCShims -l_FoundationCollections -lswiftSynchronization >&2 || return
  others=$(readelf -d "$folder/multicall" | sed -n 's/.*(NEEDED).*\[\(.*\)\]/\1/p' |
    grep -Ev '^(ld-linux.*|libc|libm|libgcc_s|libmariadb|libstdc\+\+)\.so' | xargs) || true
  [ -z "$others" ] || { echo "error: the programs would need these on every host: $others" >&2; return 1; }
  for program in "${swift_programs[@]}"; do ln "$folder/multicall" "$folder/$program" || return; done
  cc -s -o "$folder/mesh-sandbox" "@$1/mesh-sandbox.product/Objects.LinkFileList" || return
  [ ! -f "$1/.commit" ] || cp "$1/.commit" "$folder/"
  echo "$folder"
}

# build_release [PROGRAM...]: builds the release and prints its folder. The further programs are in the folder above.
# shellcheck disable=SC2120  # only bootstrap/bench names one
build_release() {
  local folder
  . bootstrap/requirements
  # Unoptimised modules would otherwise keep their debug assertions.
  local build=("${whole_module[@]}" -Xswiftc -assert-config -Xswiftc Release --scratch-path .build-package)
  # shellcheck disable=SC2086  # a list of names
  requirements $build_packages gcc libjemalloc2
  link_statically || return
  # One build for all programs keeps every core busy.
  local -x MESH_PACKAGE_BUILD=1 MESH_TESTS="${release_programs[*]} $*"
  swift_build "${build[@]}" >&2 || return
  folder=$(swift build "${build[@]}" --show-bin-path) || return
  note_commit "$folder"
  link_programs "$folder"
}

# require_programs FOLDER
require_programs() {
  local program
  for program in "${release_programs[@]}"; do
    [ -x "$1/$program" ] || { echo "error: $1 has no program $program" >&2; return 65; }
    if [[ $(ldd "$1/$program") == *'not found'* ]]; then
      echo "error: this machine lacks a library of $1/$program; ldd names it" >&2
      return 65
    fi
  done
}

# copy_connector TO: MariaDB's client library, with the plugins for the logins that MariaDBConnection allows.
# Debian's package of it would bring mariadb-common, which replaces MySQL's /etc/mysql/my.cnf.
copy_connector() {
  mkdir -p "$1/plugin"
  install -m 644 "$(gcc -print-file-name=libmariadb.so.3)" "$1/"
  install -m 644 "$(mariadb_config --plugindir)"/{caching_sha2_password,client_ed25519}.so "$1/plugin/"
  install -m 644 /usr/share/doc/libmariadb3/copyright /usr/share/common-licenses/LGPL-2.1 "$1/"
  # shellcheck disable=SC2016  # the fields of dpkg-query
  cat >"$1/README" <<END
This is MariaDB Connector/C, unchanged from the package libmariadb3, under the GNU LGPL 2.1.
For its source code, run: apt-get source $(dpkg-query --show --showformat '${source:Package}=${source:Version}' libmariadb3)
You may replace these files. Without this folder, the programs use the system's libmariadb3.
END
}

# copy_release PROGRAMS TO: the programs, and the files that they look for beside bin.
copy_release() {
  mkdir -p "$2"/{bin,bootstrap,conf,extension}
  cp --preserve=links "${release_programs[@]/#/"$1/"}" "$2/bin/"
  cc -O2 -shared -fPIC -s -o "$2/bin/mesh-sockets.so" Sources/Programs/mesh-sockets/sockets.c
  cc -O2 -shared -fPIC -s -o "$2/bin/mesh-sql-errors.so" Sources/Programs/mesh-sql-errors/sql_errors.c
  [ ! -f "$1/.commit" ] || cp "$1/.commit" "$2/bin/"
  copy_connector "$2/lib/mariadb"
  cp -r bootstrap/conf/{p2p_athena.conf,import-tmpl} "$2/conf/"
  cp -r bootstrap/{rathena,npc,sql} "$2/bootstrap/"
  if [ -d bootstrap/monitoring ]; then cp -r bootstrap/monitoring "$2/bootstrap/"; fi
  cp -r extension/{hooks,mesh} "$2/extension/"
}

# install_client PREFIX [DESTDIR]: mesh-connect, libmeshclient, its headers and its pkg-config file.
install_client() {
  debian_packages gcc make pkg-config libsodium-dev zlib1g-dev
  make -s -j"$(nproc)" -C client install BUILD=../.build-client/release STATIC=1 LDFLAGS=-s PREFIX="$1" DESTDIR="${2:-}" >&2
}

# write_manuals PROGRAMS SHARE
write_manuals() {
  mkdir -p "$2"/man/man{1,8}
  "$1/mesh-ctl" manual | gzip -n9 >"$2/man/man1/mesh-ctl.1.gz"
  "$1/mesh-node" --manual | gzip -n9 >"$2/man/man8/mesh-node.8.gz"
}

# write_completions PROGRAMS BASH_FILE ZSH_FILE FISH_FILE
write_completions() {
  local programs=$1 shell
  for shell in bash zsh fish; do
    shift
    mkdir -p "$(dirname "$1")"
    "$programs/mesh-ctl" completion $shell | sed '1{/^#!/d}' >"$1"
  done
}

# install_release PROGRAMS PREFIX ZSH_FOLDER: the layout of the Debian package and of bootstrap/install.
install_release() {
  local home=$2/lib/athena-mesh share=$2/share program part
  rm -rf "$home.new" "$share/doc/athena-mesh"
  copy_release "$1" "$home.new"
  # The folder may also be a node's, as it is with the prefix /var.
  mkdir -p "$home/conf"
  for part in bin lib bootstrap extension conf/{p2p_athena.conf,import-tmpl}; do
    rm -rf "${home:?}/$part"
    mv "$home.new/$part" "$home/$part"
  done
  rmdir "$home.new/conf" "$home.new"
  mkdir -p "$2/bin" "$share/doc/athena-mesh"
  for program in mesh-ctl mesh-node; do ln -sfn "../lib/athena-mesh/bin/$program" "$2/bin/$program"; done
  write_manuals "$1" "$share"
  write_completions "$1" "$share/bash-completion/completions/mesh-ctl" "$share/zsh/$3/_mesh-ctl" \
    "$share/fish/vendor_completions.d/mesh-ctl.fish"
  cp -r README.md CHANGELOG.md SECURITY.md docs packaging/debian/copyright "$share/doc/athena-mesh/"
}
