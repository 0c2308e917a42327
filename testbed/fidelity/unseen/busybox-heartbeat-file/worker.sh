#!/bin/sh
trap 'exit 0' TERM
while :; do
  touch /tmp/heartbeat
  sleep 5 &
  wait $!
done
