#!/usr/bin/env bash
# Runs a command as on somebody else's laptop: tools/as-user.sh npm test
# The user is not root, and owns a temporary copy of this checkout, in a path with a space and without its history.
# As on a Mac, there is only 127.0.0.1, tar is BSD's, and TMPDIR is behind a link. There is no docker, compiler or network.
# Needs root, bsdtar and installed packages. Takes the first Node on PATH.
set -euo pipefail
cd "$(dirname "$0")/.."
[ $# -gt 0 ] || { echo "usage: tools/as-user.sh COMMAND..." >&2; exit 2; }
nobody=65534

home=$(mktemp -d)
trap 'rm -rf "$home"' EXIT
copy="$home/my projects/drydock"
mkdir -p "$copy" "$home/bin" "$home/private"
ln -s private "$home/tmp"
# The files keep their times, so a build that is up to date is not repeated.
tar -c --format=posix --exclude=./.git --exclude='./node_modules/.*cache' --exclude='./node_modules/.vite*' . | tar -x -C "$copy"

for program in node npm git sh env cat chmod cp dirname ln ls mkdir mv rm sed sleep touch; do
  ln -s "$(type -P "$program")" "$home/bin/$program"
done
ln -s "$(type -P bsdtar)" "$home/bin/tar"
chown -hR "$nobody:$nobody" "$home"

cd "$copy"
one_address='ip link set lo up && ip addr flush dev lo && ip addr add 127.0.0.1/32 dev lo && exec "$@"'
unshare --net sh -c "$one_address" sh setpriv --reuid "$nobody" --regid "$nobody" --clear-groups \
  env -i HOME="$home" TMPDIR="$home/tmp" PATH="$home/bin" NO_COLOR=1 npm_config_update_notifier=false "$@"
