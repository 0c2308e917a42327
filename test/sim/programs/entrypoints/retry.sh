#!/bin/sh
retry() {
  local n=1 max=4 delay=1
  while :; do
    "$@" && break
    if [ $n -ge $max ]; then echo "gave up after $n"; return 1; fi
    echo "attempt $n failed, next in $delay"; n=$((n + 1)); delay=$((delay * 2))
  done
}
flaky() { c=$(cat count 2>/dev/null || echo 0); c=$((c + 1)); echo $c > count; [ $c -ge 3 ]; }
retry flaky && echo ok
retry false || echo "status $?"
