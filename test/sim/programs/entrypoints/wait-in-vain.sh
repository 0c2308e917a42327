#!/bin/sh
HOST=db PORT=5432 TIMEOUT=2
i=0
while [ "$i" -lt "$TIMEOUT" ]; do
  if [ -S "/nosuch/$HOST.$PORT" ]; then exit 0; fi
  i=$((i+1))
done
echo "timeout after $TIMEOUT tries waiting for $HOST:$PORT" >&2
exit 1
