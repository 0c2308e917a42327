#!/bin/sh
set -e
for team in $(echo "$TEAMS" | tr ',' ' '); do
  psql -v ON_ERROR_STOP=1 --username "$POSTGRES_USER" <<SQL
    CREATE USER $team WITH PASSWORD '$team-secret';
    CREATE DATABASE $team OWNER $team;
SQL
done
