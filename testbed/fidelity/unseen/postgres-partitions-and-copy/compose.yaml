# Correct: psql commands, a partitioned table and inline data.
services:
  db:
    image: postgres:15-alpine
    environment: { POSTGRES_PASSWORD: example }
    configs: [{ source: schema, target: /docker-entrypoint-initdb.d/schema.sql }]
    healthcheck:
      test: psql -U postgres -d metrics -c 'SELECT * FROM readings LIMIT 1'
      interval: 3s
      retries: 10
configs:
  schema: { file: ./schema.sql }
