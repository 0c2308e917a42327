# A script posts the releases of a stack to a chat, from the table, a template and JSON.
echo 'services: { web: { image: "nginx:$TAG" } }' >compose.yaml
TAG=1.26 drydock deploy
TAG=1.27 drydock deploy
drydock stack rollback "$stack"

print_releases='
  for (const release of JSON.parse(fs.readFileSync(0)).Releases)
    console.log(release.Number, release.Action, Object.values(release.Images)[0].split("@")[0])'
numbers_and_actions() { drydock stack history "$stack" | awk 'NR > 1 { print $1, $4 }'; }
header() { drydock stack history "$stack" | awk 'NR == 1 { $1 = $1; print }'; }
from_json() { drydock stack history --json "$stack" | node -e "$print_releases"; }
observe "numbers and actions" numbers_and_actions
observe header header
observe template drydock stack history --format '{{.Release}} {{.Action}}: {{.Changes}}' "$stack"
step "template with By" drydock stack history --format '{{.By}}' "$stack"
observe JSON from_json
