services:
  db:
    image: real/postgres
    user: postgres
    command: [/start-postgres]
    stop_signal: SIGINT
    secrets: [password]
    configs:
      - { source: start-postgres, target: /start-postgres, mode: 0o555 }
    volumes: ["data:/data"]
    healthcheck:
      test: [CMD, psql, --command, select 1]
      interval: 1s
      start_period: 5m
    deploy:
      placement:
        constraints: [node.role == worker]

  pool:
    image: real/postgres
    user: postgres
    command: [pgbouncer, /pgbouncer.ini]
    stop_signal: SIGQUIT
    configs:
      - { source: pgbouncer, target: /pgbouncer.ini }
      - { source: users, target: /users.txt }
    deploy:
      placement:
        constraints: [node.role == manager]

  proxy:
    image: real/traefik
    command:
      - traefik
      - --global.checkNewVersion=false
      - --global.sendAnonymousUsage=false
      - --entryPoints.web.address=:80
      - --providers.swarm.exposedByDefault=false
      - --providers.swarm.refreshSeconds=1
    ports: ["8000:80"]
    volumes: ["/var/run/docker.sock:/var/run/docker.sock:ro"]
    deploy:
      placement:
        constraints: [node.role == manager]

  web:
    image: nginx:alpine
    hostname: "web-{{.Task.Slot}}"
    stop_signal: SIGKILL
    deploy:
      replicas: 2
      labels:
        traefik.enable: "true"
        traefik.http.routers.web.rule: Host(`shop.test`)
        traefik.http.services.web.loadbalancer.server.port: "80"

volumes:
  data:
secrets:
  password: { file: ./password }
configs:
  start-postgres: { file: ./start-postgres }
  pgbouncer: { file: ./pgbouncer.ini }
  users: { file: ./users.txt }
