# CI deploys a changed variable while the registry does not respond.
registry=$(drydock run --detach --publish 18503:5000 registry:2)
cat >compose.yaml <<YAML
services:
  web: { image: manager1:18503/web:latest, restart: always, environment: [COLOR], volumes: [uploads:/uploads] }
volumes: { uploads: {} }
YAML
push_image manager1:18503/web:latest 1
COLOR=red drydock deploy

drydock rm --force "$registry"
COLOR=blue step deploy drydock deploy
observe "version and color" inside web printenv VERSION COLOR
