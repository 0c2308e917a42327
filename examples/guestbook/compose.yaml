# An ordinary project. It runs with `docker compose up`, and on a cluster with `drydock deploy`.
services:
  proxy:
    image: nginx:1.27-alpine
    ports: ["8090:80"]
    volumes: ["./nginx.conf:/etc/nginx/nginx.conf:ro"]
    depends_on:
      app: { condition: service_healthy }

  app:
    build: ./app
    environment: &database
      DATABASE_URL: postgres://postgres:${DB_PASSWORD:-example}@db/postgres
    healthcheck:
      test: wget -q -O /dev/null http://127.0.0.1:3000/health
      interval: 2s
      start_period: 20s
    depends_on:
      migrate: { condition: service_completed_successfully }

  migrate:
    build: ./app
    command: node migrate.js
    environment: *database
    depends_on:
      db: { condition: service_healthy }

  db:
    image: postgres:17-alpine
    environment:
      POSTGRES_PASSWORD: ${DB_PASSWORD:-example}
    volumes:
      - data:/var/lib/postgresql/data
      - ./init:/docker-entrypoint-initdb.d:ro
    healthcheck:
      test: pg_isready -h 127.0.0.1 -U postgres
      interval: 2s
      start_period: 60s

  # It asks as a visitor does, through the proxy and down to the database, but counts no visit.
  check:
    build: ./app
    command: sleep infinity
    stop_signal: SIGKILL
    healthcheck:
      test: wget -q -O - http://proxy/count
      interval: 2s
    deploy:
      labels: { drydock.check: "true" }

volumes:
  data:
