#!/usr/bin/env bash
# Runs Drydock with the Node beside it. It may be called through links, and learns their name: docker's plugins are such links.
self=$(readlink -f -- "$0")
# Makes glibc return large buffers to the system when they are freed.
[ "$1" != daemon ] || export MALLOC_MMAP_THRESHOLD_="${MALLOC_MMAP_THRESHOLD_-131072}"
# Without "--", Node would take the --env-file of `drydock compose` for its own.
exec -a "$0" "${self%/*/*}/lib/node" -- "${self%/*/*}/lib/drydock/dist/cli/main.js" "$@"
