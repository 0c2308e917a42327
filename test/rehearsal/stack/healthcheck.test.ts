import { describe, expect, it } from "vitest"
import { healthcheckFor } from "../../../rehearsal/stack/healthcheck.ts"

const proposed = (
  Image: string,
  { port = 80, ...spec }: { port?: number; Args?: Array<string>; Env?: Array<string> },
) => healthcheckFor({ Image, ...spec }, [port])?.test

describe("a health check is proposed only where it is sure to pass:", () => {
  it.each([
    ["nginx:1.27", {}, "curl -s -o /dev/null http://127.0.0.1/"],
    ["nginx:1.27", { port: 443 }, "curl -s -o /dev/null -k https://127.0.0.1/"],
    ["nginx:1.27", { port: 5432 }, undefined],
    ["nginx:alpine-slim", {}, undefined],
    ["grafana/grafana:11.2.0", { port: 3000 }, "curl -s -o /dev/null http://127.0.0.1:3000/"],
    ["gitea/gitea:1.22", { port: 22 }, undefined],
    ["traefik:v3.1", { Args: ["--providers.swarm=true"] }, undefined],
    ["traefik:v3.1", { Args: ["--ping", "--providers.swarm=true"] }, "traefik healthcheck --ping"],
    ["traefik:v3.1", { Args: ["--ping=true", "--ping.entryPoint=web"] }, undefined],
    ["registry:2", { port: 5000 }, undefined],
    ["shop/web:1.4", { port: 8080 }, undefined],
    ["postgres:16", { Env: ["POSTGRES_USER=shop", "POSTGRES_DB=orders"] }, "pg_isready -U shop -d orders"],
    ["postgres:16", { Args: ["sh", "-c", "pg_dump -h db shop > /backups/shop.sql"] }, undefined],
    ["postgres:16", { Args: ["-c", "port=5433"] }, undefined],
    ["redis:7", { Args: ["redis-server", "--requirepass", "secret"] }, "redis-cli ping"],
    ["nginx:1.16-alpine", {}, undefined],
    ["nginx:1.17.9", {}, undefined],
    ["nginx:ours", {}, undefined],
    ["postgres:16", { Env: ["PGHOST=db"] }, "pg_isready -h 127.0.0.1 -U postgres -d postgres"],
    ["mysql:8", { Env: ["MYSQL_HOST=db"] }, "mysqladmin -h 127.0.0.1 ping"],
    ["mariadb:10.3", {}, "mysqladmin ping"],
    ["mariadb:10.11", {}, "mariadb-admin ping"],
    ["mariadb:focal", {}, undefined],
    ["grafana/grafana:8.5.14", { port: 3000 }, undefined],
    ["mongo:7", { Args: ["--replSet", "rs0"] }, undefined],
    ["redis:7", { Args: ["redis-server", "/etc/redis.conf"] }, undefined],
    ["mongo:4.4", {}, undefined],
  ] as const)("%s %o", (image, spec, test) => {
    expect(proposed(image, spec as Parameters<typeof proposed>[1])).toBe(test)
  })
})
