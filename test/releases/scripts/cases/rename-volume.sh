# A commit renames the volume of a database, and CI deploys it. If that is refused, it insists. Then it rolls back.
cat >compose.yaml <<YAML
services:
  db: { image: nginx:1.27, volumes: [old:/data] }
volumes: { old: {} }
YAML
drydock deploy
inside db touch /data/orders

sed -i.bak s/old/new/ compose.yaml
step deploy drydock deploy
observe data inside db ls /data

step "deploy with --path" drydock deploy --path "${stack}_old=detach"
observe "data after --path" inside db ls /data

step rollback drydock stack rollback "$stack"
observe "data after the rollback" inside db ls /data
