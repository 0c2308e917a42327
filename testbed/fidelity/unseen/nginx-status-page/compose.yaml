# Correct: the health check reads stub_status on a private port.
services:
  web:
    image: nginx:1.27-alpine
    ports: ["8080:80"]
    configs: [{ source: status, target: /etc/nginx/conf.d/status.conf }]
    healthcheck:
      test: wget -qO- http://127.0.0.1:8081/status | grep -q 'Active connections'
      interval: 3s
configs:
  status: { file: ./status.conf }
