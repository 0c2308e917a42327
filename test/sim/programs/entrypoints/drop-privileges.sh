#!/bin/sh
# arguments: ["--port", "1234"]
set -e
if [ "${1#-}" != "$1" ] || [ "${1%.conf}" != "$1" ]; then
	set -- echo server "$@"
fi
if [ "$1" = 'server' -a "$(id -u)" = '0' ]; then
	find . \! -user root -exec echo chown {} +
	exec echo dropped "$@"
fi
um="$(umask)"
[ "$um" = '0022' ] && umask 0077
umask
exec "$@"
