# Correct: a shell script creates a user and a database for each team.
services:
  db:
    image: postgres:15-alpine
    environment: { POSTGRES_PASSWORD: example, TEAMS: "billing,search" }
    configs: [{ source: teams, target: /docker-entrypoint-initdb.d/teams.sh }]
  client:
    image: postgres:15-alpine
    command: sleep 86400
    healthcheck:
      test: psql postgresql://search:search-secret@db/search -c 'SELECT 1'
      interval: 3s
      retries: 10
configs:
  teams: { file: ./teams.sh }
