# Correct: the replica is healthy once it follows the primary.
services:
  primary:
    image: redis:7-alpine
    command: redis-server --requirepass example --repl-diskless-sync-delay 0
  replica:
    image: redis:7-alpine
    command: redis-server --replicaof primary 6379 --masterauth example
    healthcheck:
      test: redis-cli info replication | grep -q master_link_status:up
      interval: 3s
      retries: 10
