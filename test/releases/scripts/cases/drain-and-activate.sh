# Patch day: drain the node of a project's database, and make it active again.
# Needs its own cluster.
cat >compose.yaml <<YAML
services:
  db: { image: nginx:1.27, volumes: [data:/data] }
volumes: { data: {} }
YAML
drydock deploy
inside db touch /data/orders
node=$(node_of db)

step drain drydock node drain "$node"
check "db has moved" has_left db "$node"
observe data inside db ls /data
step activate drydock node update --availability active "$node"
observe nodes drydock node ls --format '{{.Hostname}} {{.Status}} {{.Availability}}'
