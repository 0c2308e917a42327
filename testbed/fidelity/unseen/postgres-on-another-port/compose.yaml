# Correct: PGPORT moves the server and its clients, and the password is a secret.
services:
  db:
    image: postgres:15-alpine
    command: ["-c", "wal_level=logical"]
    environment:
      PGPORT: 6543
      PGDATA: /var/lib/postgresql/data/pgdata
      POSTGRES_USER: app
      POSTGRES_PASSWORD_FILE: /run/secrets/password
    secrets: [password]
    volumes: ["data:/var/lib/postgresql/data"]
    healthcheck:
      test: pg_isready -h 127.0.0.1 -U $$POSTGRES_USER
      interval: 3s
      retries: 10
secrets:
  password: { file: ./password.txt }
volumes:
  data:
