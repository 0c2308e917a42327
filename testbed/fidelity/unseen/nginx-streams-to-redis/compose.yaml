# Correct: nginx is a TCP proxy in front of Redis.
services:
  proxy:
    image: nginx:1.27-alpine
    configs: [{ source: nginx, target: /etc/nginx/nginx.conf }]
  cache:
    image: redis:7-alpine
  client:
    image: redis:7-alpine
    command: sleep 86400
    healthcheck:
      test: redis-cli -h proxy -p 7000 ping | grep -q PONG
      interval: 3s
      retries: 10
configs:
  nginx: { file: ./nginx.conf }
