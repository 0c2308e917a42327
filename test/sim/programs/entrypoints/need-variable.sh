#!/bin/sh
set -e
: "${MYSQL_ROOT_PASSWORD:?must be set}"
echo never
