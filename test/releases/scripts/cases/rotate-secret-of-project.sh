# CI passes a project's password in a variable, and changes it.
cat >compose.yaml <<YAML
services:
  web: { image: nginx:1.27, secrets: [password] }
secrets:
  password: { environment: PASSWORD }
YAML
PASSWORD=old drydock deploy

PASSWORD=new step deploy drydock deploy
observe password inside web cat /run/secrets/password
