name: shop
services:
  web:
    image: busybox
    init: true
    command: sh -c 'mkdir /site && echo hello >/site/index.html && exec httpd -f -h /site'
    ports: ["8080:80"]
    healthcheck: { test: "wget -qO- 127.0.0.1", interval: 2s }
    deploy: { replicas: 2 }
