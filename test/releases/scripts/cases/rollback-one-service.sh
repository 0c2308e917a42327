# A script from Docker Swarm's days updates one service, and undoes that.
drydock service create --quiet --name "${stack}_web" --env VERSION=1 nginx:1.27

step update drydock service update --quiet --env-add VERSION=2 "${stack}_web"
observe "version after the update" version_of web
step rollback drydock service rollback --quiet "${stack}_web"
observe "version after the rollback" version_of web
