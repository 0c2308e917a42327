# Mistake: Postgres has no type datetime.
services:
  db:
    image: postgres:15-alpine
    environment: { POSTGRES_PASSWORD: example }
    configs: [{ source: schema, target: /docker-entrypoint-initdb.d/schema.sql }]
    healthcheck:
      test: pg_isready -h 127.0.0.1 -U postgres
      interval: 3s
      retries: 10
configs:
  schema: { file: ./schema.sql }
