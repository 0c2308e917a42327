# Mistake: package.json makes the file an ES module, which has no require.
services:
  api:
    image: node:18-alpine
    working_dir: /app
    command: node server.js
    ports: ["8080:3000"]
    configs:
      - { source: server, target: /app/server.js }
      - { source: package, target: /app/package.json }
configs:
  server: { file: ./server.js }
  package: { file: ./package.json }
