# A blue-green script starts a second copy of the project, which writes to the same volume.
cat >compose.yaml <<YAML
services:
  db:
    image: nginx:1.27
    volumes: [data:/data]
    deploy: { labels: [drydock.share=\$SHARE] }
volumes:
  data: { name: $stack }
YAML
SHARE=false drydock deploy

SHARE=false drydock deploy --detach --project-name "$stack-green"
sleep_in_cluster 60
check "the second db runs" drydock exec "$stack-green_db" true
step ps drydock service ps --no-trunc "$stack-green_db"

SHARE=true step "deploy with the label" drydock deploy --project-name "$stack-green"
check "the second db runs with the label" drydock exec "$stack-green_db" true
