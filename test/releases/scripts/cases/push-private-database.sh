# A company's registry needs a login for all images, also for its copy of a database. That image declares a VOLUME.
cat >compose.yaml <<YAML
services:
  db: { image: $private/$stack:latest, restart: always, volumes: [data:/data] }
volumes: { data: {} }
YAML
log_in
push_image "$private/$stack:latest" 16 "VOLUME /data"
drydock deploy

push_image "$private/$stack:latest" 17 "VOLUME /data"
step deploy drydock deploy
observe "version of db" version_of db
