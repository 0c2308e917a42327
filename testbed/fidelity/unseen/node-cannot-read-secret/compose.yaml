# Mistake: only root may read the secret.
services:
  api:
    image: node:18-alpine
    user: "1000:1000"
    command: node /app/server.js
    ports: ["8080:3000"]
    configs: [{ source: server, target: /app/server.js }]
    secrets: [{ source: token, mode: 0400 }]
configs:
  server: { file: ./server.js }
secrets:
  token: { file: ./token.txt }
