# A script notes the present release, and returns to it two deploys later.
echo 'services: { web: { image: nginx:1.27, environment: [VERSION] } }' >compose.yaml
VERSION=1 drydock deploy
release=$(drydock stack history "$stack" | awk 'END { print $1 }')
VERSION=2 drydock deploy
VERSION=3 drydock deploy

step rollback drydock stack rollback --to "$release" "$stack"
observe "version of web" version_of web
step "rollback to an unknown release" drydock stack rollback --to 99 "$stack"
