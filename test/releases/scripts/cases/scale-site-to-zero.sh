# Maintenance: stop the site, back up its volume, and deploy to bring it back.
cat >compose.yaml <<YAML
services:
  web:
    image: nginx:1.27
    ports: ["18510:80"]
    volumes: [uploads:/uploads]
    deploy: { placement: { constraints: [node.role==manager] } }
volumes: { uploads: {} }
YAML
drydock deploy
inside web touch /uploads/photo.jpg

drydock service scale "${stack}_web=0"
observe backup drydock run --rm --volume "${stack}_uploads:/uploads:ro" alpine:3.20 ls /uploads
step deploy drydock deploy
check "web responds" inside web curl -fsS -o /dev/null localhost
