#!/bin/sh
APP_B=2 APP_A=1; export APP_A APP_B
env | grep '^APP_' | sort | while IFS= read -r line; do
  name=${line%%=*}; value=${line#*=}
  echo "$(echo "${name#APP_}" | tr 'A-Z' 'a-z'): \"$value\""
done > app.yml
cat app.yml; wc -l < app.yml
