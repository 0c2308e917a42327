#!/bin/sh
set -e
echo s3cret > pw
DB_PASSWORD_FILE=./pw
file_env() {
	local var="$1"
	local fileVar="${var}_FILE"
	local def="${2:-}"
	local val file
	eval "val=\"\${$var:-}\""
	eval "file=\"\${$fileVar:-}\""
	if [ "$val" ] && [ "$file" ]; then
		echo >&2 "error: both $var and $fileVar are set"
		exit 1
	fi
	if [ -z "$val" ] && [ -n "$file" ]; then val="$(cat "$file")"; fi
	export "$var=${val:-$def}"
	unset "$fileVar"
}
file_env DB_PASSWORD
file_env DB_USER admin
echo "$DB_USER $DB_PASSWORD ${DB_PASSWORD_FILE-unset}"
DB_USER_FILE=./pw
file_env DB_USER
echo never
