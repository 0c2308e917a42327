# CI pushes a public image under the same tag, and deploys. Nothing has data.
cat >compose.yaml <<YAML
services:
  web: { image: $public/$stack:latest, restart: always }
YAML
push_image "$public/$stack:latest" 1
drydock deploy

push_image "$public/$stack:latest" 2
step deploy drydock deploy
observe "version of web" version_of web
