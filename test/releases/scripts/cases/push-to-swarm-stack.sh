# The usual job for Docker Swarm: push under the same tag, and run stack deploy with the registry's login.
cat >stack.yml <<YAML
services:
  web: { image: $private/$stack:latest, volumes: [uploads:/uploads] }
volumes: { uploads: {} }
YAML
log_in
push_image "$private/$stack:latest" 1
drydock stack deploy --with-registry-auth -c stack.yml "$stack"

push_image "$private/$stack:latest" 2
step deploy drydock stack deploy --with-registry-auth -c stack.yml "$stack"
observe "version of web" version_of web
