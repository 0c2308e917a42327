# It fits, as long as every node is there.
services:
  model:
    image: ml/model:12
    ports: ["8500:8500"]
    deploy:
      replicas: 6
      resources: { reservations: { memory: 7G } }
