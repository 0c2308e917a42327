# The file asks for the present version of a public tag, although the service has a volume.
cat >compose.yaml <<YAML
services:
  web: { image: $public/$stack:latest, pull_policy: always, restart: always, volumes: [uploads:/uploads] }
volumes: { uploads: {} }
YAML
push_image "$public/$stack:latest" 1
drydock deploy

push_image "$public/$stack:latest" 2
step deploy drydock deploy
observe "version of web" version_of web
