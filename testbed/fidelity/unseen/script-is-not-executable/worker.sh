#!/bin/sh
while true; do
  echo "working at $(date)"
  sleep 10
done
