# A proxy on every edge node, and the sites behind it.
services:
  proxy:
    image: traefik:v3.1
    command: --providers.swarm=true --entryPoints.web.address=:80
    ports:
      - { target: 80, published: 80, mode: host }
    volumes:
      - /var/run/docker.sock:/var/run/docker.sock:ro
    networks: [edge]
    deploy:
      mode: global
      placement:
        constraints: [node.role == manager]
  shop:
    image: shop/web:1.4
    networks: [edge]
    deploy:
      replicas: 3
      labels:
        traefik.http.routers.shop.rule: Host(`shop.example`)
        traefik.http.services.shop.loadbalancer.server.port: "8080"
networks:
  edge:
    driver: overlay
