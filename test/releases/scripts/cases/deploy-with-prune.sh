# A service leaves the file. It runs until a deploy has --prune. In the end the stack is removed, as that of a closed pull request is.
services() { drydock service ls --filter "label=com.docker.stack.namespace=$stack" --format '{{.Name}}' | sed "s/^${stack}_//" | sort | xargs; }
echo 'services: { web: { image: nginx:1.27 }, admin: { image: nginx:1.27 } }' >compose.yaml
drydock deploy

echo 'services: { web: { image: nginx:1.27 } }' >compose.yaml
step deploy drydock deploy
observe "services after the deploy" services
step prune drydock deploy --prune
observe "services after the prune" services
step remove drydock stack rm "$stack"
observe "services after the removal" services
