#!/bin/sh
set -e
mkdir -p init.d
echo 'echo "first $X"' > init.d/10-a.sh
echo 'X=changed' > init.d/20-b.envsh
echo 'echo no' > init.d/30-c.txt
chmod +x init.d/10-a.sh
X=start
export X
find "init.d" -type f -print | sort | while read -r f; do
  case "$f" in
    *.envsh) . "./$f"; echo "sourced, $X" ;;
    *.sh) if [ -x "$f" ]; then sh "$f"; else echo "$f is not executable"; fi ;;
    *) echo "ignoring $f" ;;
  esac
done
echo "$X"
