#!/usr/bin/env bash
# Root file systems with real programs, for the live tests: there is no registry where they run.
#   postgres.tar   PostgreSQL and PgBouncer, from Debian
#   traefik.tar    Traefik, from conda-forge
#   nginx.tar      nginx, from Debian
#   node.tar       this system's Node
#   caddy-2.11.tar Caddy, from conda-forge
#   redis.tar      Redis, from Debian
#   python.tar     Python with its client for Redis, from Debian
#   php.tar        PHP with its client for Redis, from Debian
#   pebble         an ACME server for Caddy, from Debian; it runs outside containers
#   docker-compose docker compose 5, from conda-forge; likewise
# Needs Debian, root, busybox-static and micromamba. Packages are unpacked, not installed. Makes only what is missing.
set -euo pipefail
folder=/opt/drydock-testbed/images
traefik_version=3.7.1
compose_version=5.5.1
umask 022
mkdir -p "$folder"
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

# Starts a root file system with busybox.
begin() {
  root=$work/$1
  mkdir -p "$root"/{bin,etc}
  mkdir -m 1777 "$root/tmp"
  cp "$(command -v busybox)" "$root/bin/"
  for applet in $(busybox --list); do [ -e "$root/bin/$applet" ] || ln -s busybox "$root/bin/$applet"; done
  printf '%s\n' root:x:0:0::/:/bin/sh postgres:x:999:999::/tmp:/bin/sh >"$root/etc/passwd"
  printf '%s\n' root:x:0: postgres:x:999: >"$root/etc/group"
}

# Adds a program to /bin, or to another folder, with its libraries: those of the unpacked packages, or else this system's.
add() {
  install -D "$1" "$root/${2:-bin}/${1##*/}"
  local triplet library
  triplet=$(uname -m)-linux-gnu
  for library in $(LD_LIBRARY_PATH=$work/packages/usr/lib/$triplet:$work/packages/lib/$triplet ldd "$1" 2>/dev/null | grep -o '/[^ ]*'); do
    install -D "$library" "$root/${library#"$work/packages/"}"
  done
}

# Adds a version of a program from conda-forge, and the loader, which ldd does not report for it.
add_from_conda() {
  micromamba create -y -q -p "$work/conda-$1" -c conda-forge "$1=$2" >/dev/null
  add "$work/conda-$1/bin/$1"
  local loader
  loader=$(ldd /bin/sh | grep -o '/[^ ]*/ld-linux[^ ]*')
  install -D "$loader" "$root/$loader"
}

# Unpacks packages, and those of their dependencies that this system lacks.
unpack() {
  local debs missing package
  debs=$(mktemp -d -p "$work")
  mapfile -t missing < <(apt-get --simulate --no-install-recommends install "$@" | awk '$1 == "Inst" { print $2 }')
  (cd "$debs" && apt-get -qq -o APT::Sandbox::User=root download "$@" "${missing[@]}")
  for package in "$debs"/*.deb; do dpkg-deb --extract "$package" "$work/packages"; done
}

finish() {
  tar -C "$root" -cf "$folder/unfinished" .
  mv "$folder/unfinished" "$folder/${root##*/}.tar"
}

if ! tar -tf "$folder/postgres.tar" ./bin/pg_dump >/dev/null 2>&1; then
  major=$(apt-cache depends postgresql | sed -n 's/.*Depends: postgresql-\([0-9]*\)$/\1/p')
  # The libraries that this system lacks. LLVM is only for the JIT compiler, which stays off.
  mapfile -t libraries < <(apt-get --simulate --no-install-recommends install postgresql pgbouncer | awk '$1 == "Inst" && $2 ~ /^lib/ && $2 !~ /llvm|z3|perl/ { print $2 }')
  (cd "$work" && apt-get -qq -o APT::Sandbox::User=root download "postgresql-$major" "postgresql-client-$major" pgbouncer "${libraries[@]}")
  for package in "$work"/*.deb; do dpkg-deb --extract "$package" "$work/packages"; done
  begin postgres
  home=usr/lib/postgresql/$major
  for program in postgres initdb psql pg_dump; do
    add "$work/packages/$home/bin/$program" "$home/bin"
    ln -s "/$home/bin/$program" "$root/bin/"
  done
  add "$work/packages/usr/sbin/pgbouncer"
  install -D -t "$root/$home/lib" "$work/packages/$home"/lib/{plpgsql,dict_snowball}.so
  mkdir -p "$root/usr/share/zoneinfo"
  cp -r "$work/packages/usr/share/postgresql" "$root/usr/share/"
  install -d -o 999 -g 999 -m 700 "$root/data" "$root/var/run/postgresql"
  finish
fi

if [ ! -f "$folder/traefik.tar" ]; then
  begin traefik
  add_from_conda traefik "$traefik_version"
  finish
fi

if [ ! -f "$folder/nginx.tar" ]; then
  (cd "$work" && apt-get -qq -o APT::Sandbox::User=root download nginx)
  dpkg-deb --extract "$work"/nginx_*.deb "$work/packages"
  begin nginx
  add "$work/packages/usr/sbin/nginx"
  mkdir -p "$root"/{run,etc/nginx,var/lib/nginx,var/log/nginx}
  echo nobody:x:65534:65534::/:/bin/false >>"$root/etc/passwd"
  echo nogroup:x:65534: >>"$root/etc/group"
  finish
fi

if [ ! -f "$folder/node.tar" ]; then
  begin node
  add "$(node -p process.execPath)"
  finish
fi

if [ ! -f "$folder/caddy-2.11.tar" ]; then
  begin caddy-2.11
  add_from_conda caddy 2.11
  mkdir -p "$root"/{config,data,etc}/caddy
  finish
fi

if [ ! -f "$folder/redis.tar" ]; then
  unpack redis-server redis-tools
  begin redis
  add "$work/packages/usr/bin/redis-server"
  finish
fi

if [ ! -f "$folder/python.tar" ]; then
  unpack python3-redis python3-async-timeout python3-packaging
  begin python
  python=$(basename "$(realpath /usr/bin/python3)")
  add /usr/bin/python3 usr/bin
  tar -C / -c --exclude __pycache__ --exclude 'config-*' --exclude test "usr/lib/$python" | tar -C "$root" -x
  cp -r "$work/packages/usr/lib/python3" "$root/usr/lib/"
  finish
fi

if [ ! -f "$folder/php.tar" ]; then
  php=$(apt-cache depends php-cli | sed -n 's/.*Depends: \(php[0-9.]*\)-cli$/\1/p')
  unpack "$php-cli" "$php-redis" "$php-igbinary"
  begin php
  add "$work/packages/usr/bin/$php"
  ln -s "$php" "$root/bin/php"
  mkdir -p "$root/etc/php/${php#php}/cli"
  for extension in igbinary redis; do
    add "$work"/packages/usr/lib/php/*/"$extension.so" lib
    echo "extension=/lib/$extension.so" >>"$root/etc/php/${php#php}/cli/php.ini"
  done
  install -D /usr/share/zoneinfo/UTC "$root/usr/share/zoneinfo/UTC"
  finish
fi

if [ ! -f "$folder/pebble" ]; then
  (cd "$work" && apt-get -qq -o APT::Sandbox::User=root download pebble)
  dpkg-deb --extract "$work"/pebble_*.deb "$work/packages"
  install "$work/packages/usr/bin/pebble" "$folder/unfinished"
  mv "$folder/unfinished" "$folder/pebble"
fi

if [ ! -f "$folder/docker-compose" ]; then
  micromamba create -y -q -p "$work/compose" -c conda-forge "docker-compose=$compose_version" >/dev/null
  install "$work/compose/bin/docker-compose" "$folder/unfinished"
  mv "$folder/unfinished" "$folder/docker-compose"
fi
