#!/usr/bin/env bash
# What `npm run test:install` installs Drydock with: newer versions of Node, other package managers and jest.
# Needs root and micromamba. Makes only what is not there already.
set -euo pipefail
folder=/opt/drydock-testbed
umask 022
mkdir -p "$folder"
cd "$folder"

# Of Node 22 the first with SQLite, which has faults that later ones do not.
for version in 22.13 24 26; do
  prefix=/opt/node${version%.*}
  [ -x "$prefix/bin/node" ] || micromamba create -y -q -p "$prefix" -c conda-forge "nodejs=$version" >/dev/null
done
[ -x /opt/actionlint/bin/actionlint ] || micromamba create -y -q -p /opt/actionlint -c conda-forge actionlint >/dev/null

for manager in jest:jest@30.5.2 pnpm:pnpm@12.30.1 yarn1:yarn@1.22.22 yarn4:@yarnpkg/cli-dist@4.18.1; do
  [ -d "${manager%%:*}/bin" ] || npm install --silent --global --prefix "$folder/${manager%%:*}" "${manager#*:}"
done
# For examples/testing. dockerode is not among the project's own packages, because it brings install scripts.
[ -d dockerode/node_modules ] ||
  npm install --silent --ignore-scripts --prefix "$folder/dockerode" dockerode@5.0.1 @types/dockerode@4.0.2 @types/node@20.19.43
# fast-check 5 needs Node 22, so it is not among the project's own packages either.
[ -d fast-check5/node_modules ] || npm install --silent --ignore-scripts --prefix "$folder/fast-check5" fast-check@5.0.1
