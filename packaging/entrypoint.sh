#!/bin/sh
# `docker run IMAGE rehearse ...` runs Drydock. CI systems start a shell instead, or a program that waits.
case "$1" in
  drydock | sh | bash | cat | sleep | tail | /*) exec "$@" ;;
  *) exec drydock "$@" ;;
esac
