# An inventory script takes the image of a built service from piped tables, and needs a valid reference.
echo 'services: { web: { build: ., init: true, restart: always } }' >compose.yaml
printf '%s\n' "FROM alpine:3.20" 'CMD ["sleep", "1000d"]' >Dockerfile
drydock deploy

without_hash() { sed -E 's/[0-9a-f]{12,}$/HASH/'; }
from_service_ls() { drydock service ls | awk -v name="${stack}_web" '$2 == name { print $5 }' | without_hash; }
from_stack_services() { drydock stack services "$stack" | awk 'NR == 2 { print $5 }' | without_hash; }
from_stack_ps() { drydock stack ps "$stack" | awk 'NR == 2 { print $3 }' | without_hash; }
from_format() { drydock stack services --format '{{.Image}}' "$stack" | without_hash; }
observe "service ls" from_service_ls
observe "stack services" from_stack_services
observe "stack ps" from_stack_ps
observe "--format" from_format
