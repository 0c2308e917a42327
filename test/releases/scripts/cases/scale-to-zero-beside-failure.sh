# An operator stops the site for maintenance. Meanwhile a deploy of only the worker fails, and is undone.
cat >compose.yaml <<'YAML'
services:
  web: { image: nginx:1.27, ports: ["18512:80"] }
  worker:
    image: nginx:1.27
    environment: [VERSION]
    healthcheck: { test: test $VERSION != 2, interval: 5s, retries: 1 }
YAML
VERSION=1 drydock deploy

drydock service scale "${stack}_web=0"
VERSION=2 step deploy drydock deploy worker
observe "version of worker" version_of worker
observe "tasks of web" count_running web
