#!/bin/sh
outer() { for i in 1 2 3; do ( inner "$i" ) || return $?; done; }
inner() { [ "$1" -lt 3 ] || exit 9; echo "inner $1"; }
outer; echo "outer: $?"
{ echo one; echo two >&2; } 2>&1 | while read -r l; do echo "<$l>"; done
