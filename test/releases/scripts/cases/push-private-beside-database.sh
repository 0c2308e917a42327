# CI pushes the user's own image, which has a volume for uploads. Meanwhile the tag of the public database has moved too.
cat >compose.yaml <<YAML
services:
  web: { image: $private/$stack:latest, restart: always, volumes: [uploads:/uploads] }
  db: { image: $public/$stack-db:latest, restart: always, volumes: [data:/data] }
volumes: { uploads: {}, data: {} }
YAML
log_in
push_image "$private/$stack:latest" 1
push_image "$public/$stack-db:latest" 16 "VOLUME /data"
drydock deploy
inside web touch /uploads/photo.jpg

push_image "$private/$stack:latest" 2
push_image "$public/$stack-db:latest" 17 "VOLUME /data"
step deploy drydock deploy
observe "version of web" version_of web
observe "version of db" version_of db
observe uploads inside web ls /uploads
