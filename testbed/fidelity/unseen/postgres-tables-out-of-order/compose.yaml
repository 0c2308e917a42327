# Mistake: orders refers to a table that is created later.
services:
  db:
    image: postgres:15-alpine
    environment: { POSTGRES_PASSWORD: example, POSTGRES_DB: shop }
    configs: [{ source: schema, target: /docker-entrypoint-initdb.d/schema.sql }]
    healthcheck:
      test: pg_isready -h 127.0.0.1 -U postgres
      interval: 3s
      retries: 10
configs:
  schema: { file: ./schema.sql }
