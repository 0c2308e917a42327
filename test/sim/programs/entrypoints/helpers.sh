#!/bin/sh
(sleep 0.02; exit 4) & a=$!
(exit 0) & b=$!
wait $b; echo "b $?"
wait $a || { code=$?; echo "a failed with $code"; exit $code; }
