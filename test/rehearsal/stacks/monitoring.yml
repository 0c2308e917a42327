# Something on every node, and one place where it comes together.
services:
  node-exporter:
    image: prom/node-exporter:v1.8.2
    volumes: ["/:/host:ro"]
    deploy: { mode: global }
  prometheus:
    image: prom/prometheus:v2.54.1
    ports: ["9090:9090"]
  grafana:
    image: grafana/grafana:11.2.0
    ports: ["3000:3000"]
    depends_on: [prometheus]
    volumes: ["grafana:/var/lib/grafana"]
volumes: { grafana: }
