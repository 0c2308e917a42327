# Has findings of most kinds, so that its report has the optional fields.
services:
  web:
    image: nginx:1.28
    ports: ["80:80"]
  db:
    image: postgres:15
    environment: { POSTGRES_PASSWORD: secret }
    volumes: ["data:/var/lib/postgresql/data"]
  cache:
    image: mongo:7
  large:
    image: nginx:1.28
    deploy:
      resources: { reservations: { memory: 900G } }
  once:
    image: nginx:1.28
    deploy:
      restart_policy: { condition: none }
volumes:
  data: {}
