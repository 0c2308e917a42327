# Correct: nginx runs without root on a read-only file system.
services:
  web:
    image: nginx:1.27-alpine
    user: "101:101"
    read_only: true
    cap_drop: [ALL]
    ports: ["8080:8080"]
    volumes: [{ type: tmpfs, target: /tmp }]
    configs: [{ source: nginx, target: /etc/nginx/nginx.conf }]
    healthcheck:
      test: test -s /tmp/nginx.pid
      interval: 3s
configs:
  nginx: { file: ./nginx.conf }
