/**
 * The entrypoint of nginx. It fills in templates only with the variables that are set, so that nginx's own, such as
 * $uri, stay.
 */
const entrypoint = `#!/bin/sh
set -e
case "$1" in nginx | nginx-debug)
  from=\${NGINX_ENVSUBST_TEMPLATE_DIR:-/etc/nginx/templates}
  suffix=\${NGINX_ENVSUBST_TEMPLATE_SUFFIX:-.template}
  for template in "$from"/*"$suffix"; do
    [ -f "$template" ] || continue
    to=\${NGINX_ENVSUBST_OUTPUT_DIR:-/etc/nginx/conf.d}/$(basename "$template" "$suffix")
    echo "$0: Running envsubst on $template to $to"
    envsubst "$(env | sed 's/=.*//; s/^/$/')" < "$template" > "$to" || continue
  done
  for script in /docker-entrypoint.d/*.sh; do
    [ -x "$script" ] || continue
    echo "$0: Launching $script"
    "$script"
  done
  echo "$0: Configuration complete; ready for start up"
esac
exec "$@"
`

/** The files of the nginx image: its entrypoint, and those that configurations include. */
export const nginxFiles: Readonly<Record<string, string>> = {
  "/docker-entrypoint.sh": entrypoint,
  "/docker-entrypoint.d/README": "Executable *.sh files in this folder run before nginx starts.\n",
  "/var/cache/nginx/.keep": "",
  "/etc/nginx/mime.types": "types {\n}\n",
  "/etc/nginx/fastcgi.conf": "",
  "/etc/nginx/fastcgi_params": "",
  "/etc/nginx/uwsgi_params": "",
  "/etc/nginx/scgi_params": "",
}

/** The files of the unprivileged nginx image, whose server does not run as root and so listens on port 8080. */
export const unprivilegedNginxFiles: Readonly<Record<string, string>> = {
  ...nginxFiles,
  "/etc/nginx/nginx.conf":
    "events {}\nhttp {\n    client_body_temp_path /tmp/client_temp;\n    include /etc/nginx/conf.d/*.conf;\n}\n",
  "/etc/nginx/conf.d/default.conf":
    "server {\n    listen 8080;\n    location / {\n        root /usr/share/nginx/html;\n        index index.html;\n    }\n}\n",
  "/usr/share/nginx/html/index.html": "<h1>Welcome to nginx!</h1>\n",
  "/var/log/nginx/access.log": "",
}

/** The files of a distribution's nginx package. */
export const packagedNginxFiles: Readonly<Record<string, string>> = {
  "/etc/nginx/nginx.conf":
    "events {}\nhttp {\n    include conf.d/*.conf;\n    include http.d/*.conf;\n    include sites-enabled/*;\n}\n",
  "/etc/nginx/mime.types": "types {\n}\n",
  "/etc/nginx/proxy_params": "proxy_set_header Host $http_host;\n",
  "/etc/nginx/sites-enabled/default": "include sites-available/default;\n",
  "/etc/nginx/sites-available/default":
    "server {\n    listen 80;\n    root /var/www/html;\n    index index.html index.nginx-debian.html;\n}\n",
  "/var/www/html/index.nginx-debian.html": "<h1>Welcome to nginx!</h1>\n",
  "/var/log/nginx/access.log": "",
}
