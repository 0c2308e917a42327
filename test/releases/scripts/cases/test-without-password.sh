# CI tries a stack on `drydock sim`, and does not pass the password that Postgres needs in production.
echo 'services: { db: { image: postgres:17, deploy: { restart_policy: { condition: none } } } }' >stack.yml

drydock stack deploy --detach -c stack.yml "$stack"
sleep_in_cluster 60
observe "tasks of db" count_running db
step ps drydock service ps --no-trunc "${stack}_db"
