#!/bin/sh
set -eu
: "${SERVER_NAME:=localhost}" "${WORKERS:=4}"
cat > app.conf <<EOF
server_name ${SERVER_NAME};
workers $((WORKERS * 2));
escaped \$uri;
EOF
if [ -n "${DEBUG:-}" ]; then echo "debug on;" >> app.conf; fi
cat app.conf
