# Correct: a trigger fills the table that the health check reads.
services:
  db:
    image: postgres:15-alpine
    environment: { POSTGRES_PASSWORD: example }
    configs: [{ source: schema, target: /docker-entrypoint-initdb.d/schema.sql }]
    healthcheck:
      test: psql -U postgres -tAc 'SELECT count(*) FROM audit' | grep -qx 2
      interval: 3s
      retries: 10
configs:
  schema: { file: ./schema.sql }
