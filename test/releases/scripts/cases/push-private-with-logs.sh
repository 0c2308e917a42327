# CI pushes the user's own image under the same tag, and deploys. The app writes to ./logs, and its worker mounts nothing.
cat >compose.yaml <<YAML
services:
  web: { image: $private/$stack:latest, restart: always, volumes: [./logs:/logs] }
  worker: { image: $private/$stack:latest, restart: always }
YAML
log_in
push_image "$private/$stack:latest" 1
drydock deploy

push_image "$private/$stack:latest" 2
step deploy drydock deploy
observe "version of web" version_of web
observe "version of worker" version_of worker
