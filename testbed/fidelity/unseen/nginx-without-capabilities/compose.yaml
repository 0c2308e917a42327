# Mistake: nginx starts as root, and needs CHOWN, SETUID and SETGID.
services:
  web:
    image: nginx:1.27-alpine
    ports: ["8080:80"]
    cap_drop: [ALL]
    cap_add: [NET_BIND_SERVICE]
