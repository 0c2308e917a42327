# A job migrates the data that the app writes to. CI repeats a deploy, and then rolls back.
cat >compose.yaml <<'YAML'
services:
  migrate: { image: alpine:3.20, command: sh -c "echo $VERSION >>/data/migrations", volumes: [data:/data] }
  web:
    image: nginx:1.27
    environment: [VERSION]
    volumes: [data:/data]
    depends_on: { migrate: { condition: service_completed_successfully } }
volumes: { data: {} }
YAML
VERSION=1 drydock deploy
VERSION=2 drydock deploy

VERSION=2 step "unchanged deploy" drydock deploy
observe "migrations before the rollback" inside web cat /data/migrations
step rollback drydock stack rollback "$stack"
observe "version of web" version_of web
observe "migrations after the rollback" inside web cat /data/migrations
