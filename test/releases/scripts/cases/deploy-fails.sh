# CI deploys a release that fails its health check, and then looks for it in the history.
cat >compose.yaml <<'YAML'
services:
  web:
    image: nginx:1.27
    environment: [VERSION]
    healthcheck: { test: test $VERSION != 2, interval: 5s, retries: 1 }
  worker: { image: nginx:1.27, environment: [VERSION] }
YAML
VERSION=1 drydock deploy

VERSION=2 step deploy drydock deploy
observe "version of web" version_of web
observe "version of worker" version_of worker

history=$(drydock stack history "$stack")
observe "releases with the outcome failed" awk '/  failed  / { print $1 }' <<<"$history"
observe "fifth word of release 2" awk '$1 == 2 { print $5 }' <<<"$history"
