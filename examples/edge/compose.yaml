# HTTPS for all projects of a cluster: see docs/guides/https.md. The sites are listed at the end of conf/Caddyfile.
name: edge
services:
  caddy:
    image: caddy:2-alpine
    ports: ["80:80", "443:443"]
    networks: [edge]
    environment:
      ACME_CA: ${ACME_CA:-https://acme-v02.api.letsencrypt.org/directory}
      SERVICE: "{{.Service.Name}}"
    volumes:
      - ./conf:/etc/caddy:ro
      - certificates:/data
    # In a deploy, the old Caddy has this long to finish its uploads and downloads.
    stop_grace_period: 90s
    healthcheck:
      test: wget -q -O /dev/null http://127.0.0.1:2020
      interval: 2s
      timeout: 3s
      start_period: 20s
    deploy:
      # Each replica orders its own certificates, and Let's Encrypt issues five a week for a name.
      # So run at most three: give any further manager the label edge=false.
      mode: global
      placement:
        constraints: [node.role == manager, node.labels.edge != false]
      labels: { drydock.volume: per-node }
      # Caddy locks its storage, so the old and the new container can share it.
      update_config: { order: start-first }

networks:
  edge: { external: true }

volumes:
  certificates:
