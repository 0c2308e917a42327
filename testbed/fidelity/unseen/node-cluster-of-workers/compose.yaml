# Correct: two worker processes share a port.
services:
  api:
    image: node:18-alpine
    init: true
    command: node /app/server.js
    ports: ["8080:3000"]
    configs: [{ source: server, target: /app/server.js }]
configs:
  server: { file: ./server.js }
