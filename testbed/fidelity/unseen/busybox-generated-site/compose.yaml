# Correct: the command writes a page, and then serves it.
services:
  web:
    image: busybox:1.36
    hostname: "web-{{.Task.Slot}}"
    ports: ["8080:8000"]
    command:
      - sh
      - -ec
      - |
        mkdir -p /www
        printf '<h1>%s</h1>\n' "$$(hostname | cut -d- -f1)" > /www/index.html
        exec httpd -f -p 8000 -h /www
    healthcheck:
      test: netstat -ltn | grep -q :8000
      interval: 3s
    deploy: { replicas: 2 }
