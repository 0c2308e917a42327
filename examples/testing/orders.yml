services:
  api:
    image: node:22
    command: node /orders.cjs
    configs: [{ source: program, target: /orders.cjs }]
    ports: ["8080:80"]
  redis:
    image: redis:8
    command: redis-server --appendonly ${APPENDONLY:-yes}
    volumes: ["data:/data"]
configs:
  program: { file: orders.cjs }
volumes:
  data:
