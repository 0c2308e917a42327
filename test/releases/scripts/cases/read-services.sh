# A monitoring script reads the state of a stack with --format and --quiet.
cat >stack.yml <<YAML
services:
  web: { image: nginx:1.27, ports: ["18511:80"], deploy: { replicas: 2 } }
  agent: { image: nginx:1.26, deploy: { mode: global } }
YAML
drydock stack deploy --resolve-image never -c stack.yml "$stack"

table() { drydock stack services "$stack" | awk '{ $1 = ""; print substr($0, 2) }'; }
names_by_id() { drydock stack services --quiet "$stack" | xargs drydock service inspect --format '{{.Spec.Name}}' | sort; }
json_keys() { drydock stack services --format json "$stack" | node -p 'Object.keys(JSON.parse(fs.readFileSync(0, "utf8").split("\n")[0])).join(" ")'; }
stack_row() { drydock stack ls | awk -v name="$stack" '$1 == name { print $2 }'; }
observe "table without IDs" table
observe "names by ID" names_by_id
observe "keys of the JSON" json_keys
observe "services in stack ls" stack_row
observe replicas drydock stack services --format '{{.Name}} {{.Replicas}}' "$stack"
observe tasks drydock service ps --format '{{.Name}} {{.Image}} {{.DesiredState}}' "${stack}_web"
step "inspect of a missing service" drydock service inspect "${stack}_missing"
