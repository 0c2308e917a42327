# The job that copies the assets fails when it runs a second time, as it would in a rollback.
cat >compose.yaml <<'YAML'
services:
  assets: { image: alpine:3.20, command: mkdir /assets/$VERSION, volumes: [assets:/assets] }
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
sleep_in_cluster 30
observe "version of web" version_of web
