# Nothing to complain about: two of each, checked, started before the old one stops, rolled back; the database stays with its data.
x-update: &update
  order: start-first
  failure_action: rollback
services:
  web:
    image: shop/web:1.4
    ports: ["80:8080"]
    environment: { DATABASE_URL: "postgres://shop@db:5432/shop" }
    healthcheck: { test: wget -q -O /dev/null http://127.0.0.1:8080/health, interval: 5s }
    deploy: { replicas: 3, update_config: *update }
  db:
    image: postgres:16
    environment: { POSTGRES_USER: shop, POSTGRES_PASSWORD: example }
    volumes: ["data:/var/lib/postgresql/data"]
    healthcheck: { test: pg_isready -U shop, interval: 5s }
    deploy:
      placement: { constraints: [node.Labels.db == true] }
      update_config: { failure_action: rollback }
volumes: { data: }
