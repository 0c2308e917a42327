# CI runs the tests and then deploys from the same folder. The tests leave a file in ./logs, which was missing at the first deploy.
cat >compose.yaml <<YAML
services:
  web: { image: nginx:1.27, environment: [VERSION], volumes: [./logs:/logs] }
YAML
git init --quiet
git add compose.yaml
VERSION=1 drydock deploy
inside web touch /logs/production.log

mkdir logs
echo passed >logs/test.log
VERSION=2 step deploy drydock deploy
observe "version of web" version_of web
observe logs inside web ls /logs
