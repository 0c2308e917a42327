# A job deploys a project only if stack diff finds a change.
echo 'services: { web: { image: nginx:1.27, environment: [VERSION] } }' >compose.yaml
VERSION=1 drydock deploy

VERSION=1 step "diff without a change" drydock stack diff "$stack"
VERSION=2 step "diff of a changed file" drydock stack diff "$stack"
VERSION=2 step "dry run" drydock deploy --dry-run
observe "version of web" version_of web
