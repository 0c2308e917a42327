#!/bin/sh
status=0
for check in true false 'exit 3' true; do
  (eval "$check") || { code=$?; [ $status -eq 0 ] && status=$code; echo "$check: $code"; }
done
exit $status
