# Mistake: the unit is MB.
services:
  db:
    image: postgres:15-alpine
    command: postgres -c max_connections=50 -c shared_buffers=64mb
    environment: { POSTGRES_PASSWORD: example }
    healthcheck:
      test: pg_isready -h 127.0.0.1 -U postgres
      interval: 3s
      retries: 10
