#!/bin/sh
# arguments: ["-v", "-p", "8080", "web"]
usage() { echo "usage: [-v] [-p port] name" >&2; exit 2; }
verbose=0 port=80
while getopts vp: o; do
  case $o in
    v) verbose=1 ;;
    p) port=$OPTARG ;;
    *) usage ;;
  esac
done
shift $((OPTIND - 1))
[ $# -eq 1 ] || usage
echo "$verbose $port $1"
