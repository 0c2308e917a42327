# Mistake: while init scripts run, the server listens only on its socket.
services:
  db:
    image: postgres:15-alpine
    environment: { POSTGRES_PASSWORD: example }
    configs: [{ source: setup, target: /docker-entrypoint-initdb.d/setup.sh }]
    healthcheck:
      test: pg_isready -h 127.0.0.1 -U postgres
      interval: 3s
      retries: 10
configs:
  setup: { file: ./setup.sh }
