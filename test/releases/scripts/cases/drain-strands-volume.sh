# A script drains the node of a stack's database, whose volume has no label. If that is refused, it insists.
# Needs its own cluster.
cat >stack.yml <<YAML
services:
  db: { image: nginx:1.27, volumes: [data:/data] }
volumes: { data: {} }
YAML
drydock stack deploy -c stack.yml "$stack"
inside db touch /data/orders
node=$(node_of db)

step drain drydock node drain "$node"
observe data inside db ls /data

step "forced drain" drydock node drain --force "$node"
check "db has moved" has_left db "$node"
