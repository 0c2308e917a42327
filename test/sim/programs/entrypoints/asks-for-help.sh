#!/bin/sh
# arguments: ["postgres", "--version"]
wantHelp=
for arg; do
  case "$arg" in
    -'?'|--help|-V|--version) wantHelp=1; break ;;
  esac
done
echo "help: ${wantHelp:-no}"
[ "$1" = postgres ] && [ -z "$wantHelp" ] && echo initialise
echo "$@"
