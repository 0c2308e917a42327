#!/bin/sh
term() { echo "asked to stop"; kill "$child" 2>/dev/null; wait "$child" 2>/dev/null; echo "child: $?"; exit 0; }
trap term TERM
sleep 5 &
child=$!
(sleep 0.3; kill -TERM $$) &
wait "$child"
