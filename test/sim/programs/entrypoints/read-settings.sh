#!/bin/sh
cat > settings <<'E'
# comment
name = web server
port=80

debug = off # no
E
while IFS='=' read -r key value; do
  key=$(echo "$key" | tr -d ' ')
  case "$key" in ''|'#'*) continue ;; esac
  value=$(echo "${value%%#*}" | sed 's/^ *//; s/ *$//')
  echo "[$key] -> [$value]"
done < settings
