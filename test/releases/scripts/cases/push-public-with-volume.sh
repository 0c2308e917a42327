# The tag of a public image moves, and its service has a volume. CI previews the deploy, and then runs it.
cat >compose.yaml <<YAML
services:
  web: { image: $public/$stack:latest, restart: always, volumes: [uploads:/uploads] }
volumes: { uploads: {} }
YAML
push_image "$public/$stack:latest" 1
drydock deploy

push_image "$public/$stack:latest" 2
step diff drydock stack diff "$stack"
step deploy drydock deploy
observe "version of web" version_of web

step "deploy with --pull" drydock deploy --pull
observe "version after --pull" version_of web
