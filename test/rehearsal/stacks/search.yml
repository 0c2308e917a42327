# Three nodes of a search cluster, one to a machine.
services:
  elasticsearch:
    image: elasticsearch:8.15.0
    hostname: "{{.Service.Name}}-{{.Task.Slot}}"
    volumes: ["data:/usr/share/elasticsearch/data"]
    deploy:
      replicas: 3
      placement: { max_replicas_per_node: 1, constraints: [node.role == worker] }
      resources: { reservations: { memory: 4G } }
volumes: { data: }
