#!/bin/sh
# arguments: ["echo", "started"]
tries=0
until [ -f ready ]; do
  tries=$((tries + 1))
  echo "waiting ($tries)"
  [ $tries -ge 3 ] && touch ready
  sleep 0.01
done
exec "$@"
