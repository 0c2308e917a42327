#!/bin/sh
for tool in sed nosuchtool awk; do
  if command -v "$tool" >/dev/null 2>&1; then echo "$tool: yes"; else echo "$tool: no"; fi
done
nosuchtool --version 2>/dev/null || echo "failed with $?"
