#!/bin/sh
defaults="HOST=localhost PORT=80 MODE=fast"
for pair in $defaults; do
  name=${pair%%=*}; eval "current=\${$name-}"
  [ -n "$current" ] || eval "$name=${pair#*=}"
done
PORT=${PORT:-1}; echo "$HOST:$PORT $MODE"
unset MODE; echo "${MODE-unset} ${MODE+set}"
