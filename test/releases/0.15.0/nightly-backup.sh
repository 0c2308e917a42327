#!/bin/sh -eu
folder=/var/backups/drydock
rm -rf $folder
install -d -m 700 $folder
trap 'rm -rf $folder' EXIT
status=0

drydock swarm backup --passphrase-file "$RESTIC_PASSWORD_FILE" $folder/swarm.backup || status=1
drydock volume ls --cluster --format '{{if and .Services (not .HostFolder)}}{{.Name}}{{end}}' >$folder/volumes || status=1
drydock volume ls --cluster --format '{{.Mounts}}' >$folder/mounts || status=1
[ ! -s $folder/swarm.backup ] || restic backup $folder || status=1

for volume in $(cat $folder/volumes); do
  file=$folder/$volume.tar
  drydock volume export --output "$file" "$volume" && restic backup "$file" || status=1
  rm -f "$file"
done

copy() { drydock compose -p "$1" cp "$2" - </dev/null; }
touch $folder/listed
while read -r name project path || [ "$name" ]; do
  [ "$name" ] || continue
  echo "$project ${path%/}" >>$folder/listed
  [ "$name" != skip ] || continue
  file=$folder/folder-$name.tar
  copy "$project" "$path" >"$file" && restic backup "$file" || status=1
  rm -f "$file"
done </etc/drydock-backup/folders

# A host folder that is not listed must be empty: its archive has only the folder itself.
while read -r project mounts; do
  [ "$project" ] || continue
  echo "$project $mounts" | sed 's/, /\n/g' | grep -qxFf $folder/listed && continue
  [ "$(copy "$project" "${mounts%%, *}" | tar -t | head -n 2 | sed 's,.*/$,folder,')" = folder ] && continue
  echo "neither saved nor skipped in /etc/drydock-backup/folders: $project $mounts" >&2
  status=1
done <$folder/mounts

restic forget --keep-daily 7 --keep-weekly 8 --prune
exit $status
