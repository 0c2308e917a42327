#!/usr/bin/env bash
# Installs Node for Windows into /opt/node-windows, where test/install/windows.test.ts runs it under wine. Needs micromamba.
set -euo pipefail
prefix=/opt/node-windows
[ -f "$prefix/node.exe" ] || micromamba create -y -q -p "$prefix" --platform win-64 -c conda-forge --no-deps nodejs=22 >/dev/null
