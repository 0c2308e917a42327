# A script runs `drydock deploy || drydock stack rollback`. The deploy has already undone its release.
cat >compose.yaml <<'YAML'
services:
  web:
    image: nginx:1.27
    environment: [VERSION]
    healthcheck: { test: test $VERSION != 2, interval: 5s, retries: 1 }
YAML
VERSION=0 drydock deploy
VERSION=1 drydock deploy

VERSION=2 step deploy drydock deploy
step rollback drydock stack rollback "$stack"
observe "version of web" version_of web
