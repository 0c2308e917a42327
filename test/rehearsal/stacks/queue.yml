# Orders go through a queue to workers.
services:
  api:
    image: orders/api:3
    ports: ["8000:8000"]
    environment: { AMQP: "amqp://queue:5672" }
    deploy: { replicas: 2 }
  queue:
    image: rabbitmq:3
    volumes: ["queue:/var/lib/rabbitmq"]
  worker:
    image: orders/worker:3
    environment: { AMQP: "amqp://queue:5672" }
    deploy:
      replicas: 6
      update_config: { parallelism: 6 }
      restart_policy: { max_attempts: 3 }
volumes: { queue: }
