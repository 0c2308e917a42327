# Starts the registries $public and $private in the shared cluster.
drydock run --detach --publish "${public#*:}:5000" registry:2

drydock run --rm --volume logins:/auth --entrypoint sh httpd -c 'htpasswd -Bbn ci secret >/auth/htpasswd'
drydock run --detach --publish "${private#*:}:5000" --volume logins:/auth \
  --env REGISTRY_AUTH=htpasswd --env REGISTRY_AUTH_HTPASSWD_REALM=private --env REGISTRY_AUTH_HTPASSWD_PATH=/auth/htpasswd \
  registry:2
