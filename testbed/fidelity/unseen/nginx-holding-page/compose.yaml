# Correct: a holding page answers while the application is down.
services:
  proxy:
    image: nginx:1.27-alpine
    ports: ["8080:80"]
    configs: [{ source: site, target: /etc/nginx/conf.d/default.conf }]
    healthcheck:
      test: wget -qO- http://127.0.0.1/
      interval: 3s
configs:
  site: { file: ./site.conf }
