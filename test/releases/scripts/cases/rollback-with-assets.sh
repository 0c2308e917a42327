# A job copies each release's assets into a volume that the server only reads. A rollback has to bring back both.
cat >compose.yaml <<'YAML'
services:
  assets: { image: alpine:3.20, command: sh -c "echo $VERSION >/assets/version", volumes: [assets:/assets] }
  web:
    image: nginx:1.27
    environment: [VERSION]
    volumes: [assets:/assets:ro]
    depends_on: { assets: { condition: service_completed_successfully } }
volumes: { assets: {} }
YAML
VERSION=1 drydock deploy
VERSION=2 drydock deploy

step rollback drydock stack rollback "$stack"
observe "version of web" version_of web
observe "version of the assets" inside web cat /assets/version
