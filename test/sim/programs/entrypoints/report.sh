#!/bin/sh
printf '%-8s|%5s|%05.1f\n' name 42 3.14159 longer 7 2
printf 'a b c\n1 2 3\n' | awk '{ for (i = NF; i > 0; i--) printf "%s%s", $i, (i > 1 ? OFS : ORS) }'
echo "3 1 2" | tr ' ' '\n' | sort -n | tail -n 1
