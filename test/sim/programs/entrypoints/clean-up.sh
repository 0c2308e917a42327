#!/bin/sh
tmp=$(mktemp -d)
cleanup() { code=$?; rm -rf "$tmp"; [ -d "$tmp" ] || echo "removed, $code"; exit 7; }
trap cleanup EXIT
echo data > "$tmp/file"
cat "$tmp/file"
exit 3
