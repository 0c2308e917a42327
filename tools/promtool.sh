#!/usr/bin/env bash
# Installs promtool, which checks the metrics and the example alert rules, into /usr/local/bin.
# It is extracted from Debian's prometheus package: installing that package would start a server.
set -euo pipefail
command -v promtool >/dev/null && exit 0
folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
# apt downloads as its own user.
chmod 777 "$folder"
cd "$folder"
# From Debian 13 on, promtool has a package of its own.
download() { apt-get download -qq promtool 2>/dev/null || apt-get download -qq prometheus; }
download 2>/dev/null || { apt-get update -qq && download; }
dpkg-deb --fsys-tarfile ./*.deb | tar -x ./usr/bin/promtool
install usr/bin/promtool /usr/local/bin/promtool
