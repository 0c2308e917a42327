#!/usr/bin/env bash
# Runs Drydock with the Node beside it. It may be called through links, and learns their name: docker's plugins are such links.
self=$(readlink -f -- "$0")
# Without "--", Node would take the --env-file of `drydock compose` for its own.
exec -a "$0" "${self%/*/*}/lib/node" -- "${self%/*/*}/lib/drydock/dist/cli/main.js" "$@"
