# A script deploys without waiting, finds the release broken a minute later, and rolls back by itself.
cat >compose.yaml <<'YAML'
services:
  web:
    image: nginx:1.27
    environment: [VERSION]
    healthcheck: { test: test $VERSION != 2, interval: 5s, retries: 1 }
  worker: { image: nginx:1.27, environment: [VERSION] }
YAML
VERSION=0 drydock deploy
VERSION=1 drydock deploy

VERSION=2 step deploy drydock deploy --detach
sleep_in_cluster 60
step rollback drydock stack rollback "$stack"
observe "version of web" version_of web
observe "version of worker" version_of worker
