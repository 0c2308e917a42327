# A nightly job detects drift by the exit code of stack diff.
echo 'services: { web: { image: nginx:1.27, environment: [VERSION=$VERSION] } }' >stack.yml
export VERSION=1
step "diff before the first deploy" drydock stack diff -c stack.yml "$stack"
drydock stack deploy -c stack.yml "$stack"

step "diff without a change" drydock stack diff -c stack.yml "$stack"
VERSION=2 step "diff of a changed file" drydock stack diff -c stack.yml "$stack"
VERSION=2 step "dry run" drydock stack deploy --dry-run -c stack.yml "$stack"
observe "version of web" version_of web

drydock service update --quiet --env-add DEBUG=1 "${stack}_web"
step "diff after a manual change" drydock stack diff -c stack.yml "$stack"
step "diff of a missing file" drydock stack diff -c missing.yml "$stack"
