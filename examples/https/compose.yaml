# A site behind ../edge: see docs/guides/https.md.
name: site
services:
  app:
    build: ./app
    networks: [default, edge]
    healthcheck:
      test: wget -q -O /dev/null http://127.0.0.1:3000
      interval: 2s
      start_period: 20s
    deploy:
      replicas: 2

networks:
  edge: { external: true }
