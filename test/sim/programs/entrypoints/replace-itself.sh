#!/bin/sh
# arguments: ["sh", "-c", "echo \"$STARTED $0 $1\"; exit 6", "zero", "one"]
set -e
if [ "$#" -eq 0 ]; then set -- sh -c 'echo default'; fi
export STARTED=yes
exec "$@"
echo never
