# Mistake: the server is healthy, but only its own container can reach it.
services:
  api:
    image: node:18-alpine
    command: node /app/server.js
    ports: ["8080:3000"]
    configs: [{ source: server, target: /app/server.js }]
    healthcheck:
      test: wget -qO- http://127.0.0.1:3000/
      interval: 3s
configs:
  server: { file: ./server.js }
