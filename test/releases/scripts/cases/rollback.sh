# A smoke test fails after the deploy, so the job rolls back. Then somebody retries that step.
echo 'services: { web: { image: nginx:1.27, environment: [VERSION] } }' >compose.yaml
VERSION=1 drydock deploy
VERSION=2 drydock deploy

step rollback drydock stack rollback "$stack"
observe "version after the rollback" version_of web
step retry drydock stack rollback "$stack"
observe "version after the retry" version_of web
