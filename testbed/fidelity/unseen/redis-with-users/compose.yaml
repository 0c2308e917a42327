# Correct: the default user is off, and the health check has its own.
services:
  cache:
    image: redis:7-alpine
    command: redis-server /etc/redis.conf
    configs: [{ source: redis, target: /etc/redis.conf }]
    healthcheck:
      test: redis-cli --no-auth-warning --user monitor --pass example ping | grep -q PONG
      interval: 3s
configs:
  redis: { file: ./redis.conf }
