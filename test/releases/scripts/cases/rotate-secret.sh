# A password changes. A stack needs --rotate for that, and a rollback brings back the old one.
cat >stack.yml <<YAML
services:
  web: { image: nginx:1.27, secrets: [password] }
secrets:
  password: { file: password.txt }
YAML
echo old >password.txt
drydock stack deploy -c stack.yml "$stack"

echo new >password.txt
step deploy drydock stack deploy -c stack.yml "$stack"
step rotation drydock stack deploy --rotate -c stack.yml "$stack"
observe "password after the rotation" inside web cat /run/secrets/password
step rollback drydock stack rollback "$stack"
observe "password after the rollback" inside web cat /run/secrets/password
