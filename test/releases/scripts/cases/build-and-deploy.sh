# CI builds and deploys each commit, also one that changes nothing.
cat >compose.yaml <<YAML
services:
  web: { build: ., init: true, restart: always, volumes: [uploads:/uploads] }
volumes: { uploads: {} }
YAML
printf '%s\n' "FROM alpine:3.20" "COPY page /page" 'CMD ["sleep", "1000d"]' >Dockerfile
echo one >page
drydock deploy

echo two >page
step deploy drydock deploy
observe page inside web cat /page

before=$(tasks_of web)
step "unchanged deploy" drydock deploy
check "web keeps its task" test "$(tasks_of web)" = "$before"
