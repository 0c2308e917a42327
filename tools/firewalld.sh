#!/usr/bin/env bash
# firewalld and D-Bus for the set-up in testbed/setups/firewalld.ts, which runs them in a test host's network namespace.
# They are unpacked, because installing them would start firewalld, and change this machine's firewall.
# Needs Debian, root and python3. Does nothing if they are there already.
set -euo pipefail
folder=/opt/drydock-testbed/firewalld
[ ! -d "$folder" ] || exit 0
umask 022
mkdir -p "${folder%/*}"
work=$(mktemp -d "$folder.XXXXXX")
trap 'rm -rf "$work"' EXIT

packages=(firewalld python3-firewall dbus-daemon)
mapfile -t missing < <(apt-get --simulate --no-install-recommends install "${packages[@]}" | awk '$1 == "Inst" { print $2 }')
(cd "$work" && apt-get -qq -o APT::Sandbox::User=root download "${packages[@]}" "${missing[@]}")
mkdir -p "$work/ready/bin"
for package in "$work"/*.deb; do dpkg-deb --extract "$package" "$work/ready/root"; done

root=$folder/root
libraries=$root/usr/lib/$(uname -m)-linux-gnu
for program in sbin/firewalld bin/firewall-cmd bin/dbus-daemon; do
  cat >"$work/ready/bin/${program#*/}" <<END
#!/bin/sh
: "\${DBUS_SYSTEM_BUS_ADDRESS:?must be the bus of a test host}"
export PYTHONPATH=$root/usr/lib/python3/dist-packages GI_TYPELIB_PATH=$libraries/girepository-1.0
export LD_LIBRARY_PATH=$libraries:${libraries/\/usr\/lib\//\/lib\/}
exec $root/usr/$program "\$@"
END
done
chmod +x "$work"/ready/bin/*
mv "$work/ready" "$folder"
