# Mistake: the policy is called allkeys-lru.
services:
  cache:
    image: redis:7-alpine
    command: redis-server --maxmemory 64mb --maxmemory-policy lru
