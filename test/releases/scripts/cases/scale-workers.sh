# An operator stops one worker and adds replicas of another. Then CI deploys. Only the file's third service names a number.
cat >compose.yaml <<YAML
services:
  mailer: { image: nginx:1.27, environment: [VERSION] }
  resizer: { image: nginx:1.27, environment: [VERSION] }
  indexer: { image: nginx:1.27, environment: [VERSION], deploy: { replicas: 1 } }
YAML
VERSION=1 drydock deploy

drydock service scale "${stack}_mailer=0" "${stack}_resizer=2" "${stack}_indexer=0"
VERSION=2 step deploy drydock deploy
observe "tasks of mailer" count_running mailer
observe "tasks of resizer" count_running resizer
observe "tasks of indexer" count_running indexer
