# Mistake: the health check does not log in.
services:
  cache:
    image: redis:7-alpine
    command: redis-server /etc/redis.conf
    configs: [{ source: redis, target: /etc/redis.conf }]
    healthcheck:
      test: redis-cli ping | grep PONG
      interval: 3s
      retries: 3
configs:
  redis: { file: ./redis.conf }
