services:
  web:
    image: nginx:1.27
    ports: ["8080:80"]
    healthcheck: { test: curl -fs http://localhost/, interval: 2s }
    deploy:
      replicas: 2
      placement:
        max_replicas_per_node: 1
        constraints:
          - ${WEB_NODES:-node.role == worker}
