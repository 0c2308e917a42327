# The HTTPS example up to 0.8.0, whose certificates examples/edge can take over.
name: site
services:
  caddy:
    image: caddy:2-alpine
    ports: ["80:80", "443:443"]
    environment:
      DOMAIN: ${DOMAIN:?set it to your DNS name, for example in .env}
      ACME_CA: ${ACME_CA:-https://acme-v02.api.letsencrypt.org/directory}
    volumes:
      - ./conf:/etc/caddy:ro
      - certificates:/data
    healthcheck:
      test: wget -q -O /dev/null http://127.0.0.1:2020
      interval: 1s
      retries: 10
    deploy:
      # A second replica would get half of the first one's ACME challenges.
      replicas: 1
      # If its node is lost, start on another one instead of waiting for the volume.
      labels: { drydock.volume: per-node }
      # Caddy locks its storage, so the old and the new container can share it.
      update_config: { order: start-first }

  app:
    build: ./app
    healthcheck:
      test: wget -q -O /dev/null http://127.0.0.1:3000
      interval: 2s
      start_period: 20s
    deploy:
      replicas: 2

volumes:
  certificates:
