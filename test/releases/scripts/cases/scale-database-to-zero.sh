# Maintenance: stop the database while the app keeps running, and deploy to bring it back.
cat >compose.yaml <<YAML
services:
  web: { image: nginx:1.27, depends_on: [db] }
  db: { image: redis:7, volumes: [data:/data] }
volumes: { data: {} }
YAML
drydock deploy

drydock service scale "${stack}_db=0"
step deploy drydock deploy
check "db responds" inside db redis-cli ping
