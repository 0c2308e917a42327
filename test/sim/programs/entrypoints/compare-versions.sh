#!/bin/sh
ge() { [ "$(printf '%s\n%s\n' "$1" "$2" | sort -t. -k1,1n -k2,2n | head -n 1)" = "$2" ]; }
for v in 1.9 1.10 2.0; do if ge "$v" 1.10; then echo "$v new"; else echo "$v old"; fi; done
