#!/bin/sh
set -e
count=$(printf 'x\ny\n' | grep -c .)
if ! out=$(ls nosuch 2>&1); then echo "as expected"; fi
[ "$count" -eq 2 ] && echo "two"
result=$(false) || echo "caught"
last=$(false)
echo never
