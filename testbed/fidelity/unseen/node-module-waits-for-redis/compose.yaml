# Correct: an ES module that waits for Redis before it listens.
services:
  api:
    image: node:18-alpine
    command: node --max-old-space-size=128 /app/server.mjs
    environment: { REDIS_URL: "redis://cache:6379" }
    ports: ["8080:3000"]
    configs: [{ source: server, target: /app/server.mjs }]
    healthcheck:
      test: ["CMD", "node", "-e", "require('http').get('http://127.0.0.1:3000', (r) => process.exit(r.statusCode === 200 ? 0 : 1))"]
      interval: 5s
      retries: 6
  cache:
    image: redis:7-alpine
configs:
  server: { file: ./server.mjs }
