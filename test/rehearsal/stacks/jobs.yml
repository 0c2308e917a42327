# A migration that runs once, the service that needs it, and a backup that something else starts every night.
services:
  migrate:
    image: shop/web:1.4
    command: sh -c "sleep 3; exit 0"
    deploy: { mode: replicated-job, replicas: 1, restart_policy: { condition: none } }
  web:
    image: shop/web:1.4
    ports: ["80:8080"]
    deploy: { replicas: 2, restart_policy: { condition: none } }
  backup:
    image: postgres:16
    command: sh -c "pg_dump -h db shop > /backups/shop.sql"
    deploy: { replicas: 0, labels: { swarm.cronjob.schedule: 0 3 * * * }, restart_policy: { condition: none } }
  prune:
    image: docker
    command: docker image prune --force
    volumes: ["/var/run/docker.sock:/var/run/docker.sock"]
    deploy: { mode: global, restart_policy: { delay: 24h } }
