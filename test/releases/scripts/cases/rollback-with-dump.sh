# A job dumps the data before each release, into a volume that another service only reads. After a bad release, the
# operator rolls back, and needs that dump.
cat >compose.yaml <<'YAML'
services:
  dump:
    image: alpine:3.20
    command: sh -c "cat /data/rows >/dumps/last || true"
    volumes: [data:/data:ro, dumps:/dumps]
  migrate:
    image: alpine:3.20
    command: sh -c "echo rows of $VERSION >/data/rows"
    volumes: [data:/data]
    depends_on: { dump: { condition: service_completed_successfully } }
  web:
    image: nginx:1.27
    environment: [VERSION]
    volumes: [data:/data, dumps:/dumps:ro]
    depends_on: { migrate: { condition: service_completed_successfully } }
volumes: { data: {}, dumps: {} }
YAML
VERSION=1 drydock deploy
VERSION=2 drydock deploy

observe "dump before the rollback" inside web cat /dumps/last
step rollback drydock stack rollback "$stack"
observe "version of web" version_of web
observe "dump after the rollback" inside web cat /dumps/last
