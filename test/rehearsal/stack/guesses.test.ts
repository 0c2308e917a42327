import { expect, it } from "vitest"
import { clusterName } from "../../../rehearsal/shape.ts"
import { profilesOf } from "../../../rehearsal/stack/profile.ts"
import { opened } from "../opened.ts"

it.each([
  ["command: celery -A app worker", []],
  ["environment: { POSTGRES_USER: app, POSTGRES_DB: app }", []],
  ["environment: { UPSTREAM: app }", ["app"]],
  ["command: psql -h app", ["app"]],
  ["command: wait-for app:80", ["app"]],
  ["depends_on: [app, mail-worker, migrate]", ["app"]],
])("a service with %s calls %j", (keys, calls) => {
  const others = "app: { image: a/b }, mail-worker: { image: a/b }, migrate: { image: a/b }"
  expect(opened(`services: { one: { image: a/b, ${keys} }, ${others} }`).stack.calls.get("one")).toEqual(calls)
})

it.each([
  ["api", "image: a/b, ports: [80]", "replicated unknown"],
  ["scheduler", "image: a/b, ports: [80]", "replicated stateful"],
  ["traces", "image: jaegertracing/all-in-one, ports: [80]", "replicated stateful"],
  ["discovery", "image: a/etcd-swarm, deploy: { replicas: 3 }", "replicated stateful"],
  ["queue", 'image: a/b, environment: ["NODE_ID={{.Task.Slot}}"], deploy: { replicas: 3 }', "replicated stateful"],
  ["sql", "image: adminer, ports: [80]", "replicated stateful"],
  ["runonce", "image: a/b", "job unknown"],
  ["buckets", "image: minio/mc", "job unknown"],
  [
    "api",
    "image: a/b, command: sh -c 'migrate && serve', deploy: { restart_policy: { condition: on-failure } }",
    "replicated unknown",
  ],
  ["db_init", "image: a/b", "job unknown"],
  ["backup", "image: a/b, ports: [80]", "replicated unknown"],
])("%s with { %s } is %s", (name, keys, role) => {
  const [profile] = profilesOf(opened(`services: { ${name}: { ${keys} } }`).stack)
  expect(`${profile?.mode} ${profile?.state}`).toBe(role)
})

it.each([
  ["postgres:16", "/var/lib/postgresql/data", undefined],
  ["postgres:16", "/var/lib/postgresql", "/var/lib/postgresql/data"],
  ["postgres:18-alpine", "/var/lib/postgresql", undefined],
  ["postgres:18", "/var/lib/postgresql/18/docker", undefined],
  ["postgres:18", "/var/lib/postgresql/data", "/var/lib/postgresql"],
  ["pgvector/pgvector:pg17", "/var/lib/postgresql", "/var/lib/postgresql/data"],
  ["postgres", "/var/lib/postgresql", undefined],
  ["postgres", "/var/lib/postgresql/data", "/var/lib/postgresql"],
  ["postgres:latest", "/backup", "/var/lib/postgresql"],
  ["postgres:alpine", "/backup", "/var/lib/postgresql"],
  ["mongo:7", "/data", "/data/db"],
  ["bitnami/prometheus", "/prometheus", "/opt/bitnami/prometheus/data"],
  ["grafana/grafana", "/var/lib", undefined],
  ["mysql:8", "/var/lib/mysql/data", "/var/lib/mysql"],
])("%s with a volume at %s has none for %s", (image, target, folder) => {
  const text = `services: { db: { image: "${image}", volumes: ["db:${target}"] } }\nvolumes: { db: {} }`
  expect(profilesOf(opened(text).stack)[0]?.unmountedData).toBe(folder)
})

it.each([
  ["mcr.microsoft.com/mssql/server", "db:/var/opt/mssql/log", "/var/opt/mssql"],
  ["mcr.microsoft.com/mssql/server", "db:/var/opt/mssql/data", undefined],
  ["prom/prometheus", "/srv/prometheus.yml:/prometheus/prometheus.yml", "/prometheus"],
  ["prom/prometheus", "db:/prometheus/data", undefined],
])("only a mount with data keeps a part of the data folder: %s with %s has none for %s", (image, mount, folder) => {
  const text = `services: { db: { image: "${image}", volumes: ["${mount}"] } }\nvolumes: { db: {} }`
  expect(profilesOf(opened(text).stack)[0]?.unmountedData).toBe(folder)
})

it.each([
  ["/var/lib/postgresql/data/pgdata", "/var/lib/postgresql/data", false],
  ["/pg/data", "/pg", false],
  ["/var/lib/postgresql/data/pgdata", "/postgresql/data", true],
  ["/var/lib/postgresql/data/pgdata", "/var/lib/postgresql", true],
  ["/pg", "/var/lib/postgresql/data", true],
])("whether PostgreSQL 16 with PGDATA=%s and a volume at %s loses its data: %s", (folder, target, isLost) => {
  const db = `image: "postgres:16", environment: [PGDATA=${folder}], volumes: ["db:${target}"]`
  const [profile] = profilesOf(opened(`services: { db: { ${db} } }\nvolumes: { db: {} }`).stack)
  expect(profile?.unmountedData).toBe(isLost ? folder : undefined)
})

it.each([
  [`redis-server --save ""`, 0],
  [`redis-server --save "" --appendonly yes`, 1],
  ["redis-server", 1],
])("%s keeps data in %i of its volumes", (command, count) => {
  const text = `services: { db: { image: redis, command: '${command}', volumes: ["db:/data"] } }\nvolumes: { db: {} }`
  expect(profilesOf(opened(text).stack)[0]?.data).toHaveLength(count)
})

it.each([
  ["tiles", 'ports: ["80:8080"]', true],
  ["tiles", "deploy: { labels: [traefik.http.routers.a.rule=x] }", true],
  ["orders-api", "ports: [8080]", true],
  ["tiles", "ports: [8080], deploy: { replicas: 2 }", true],
  ["listener", "ports: [8080]", false],
  ["redis_exporter", 'ports: ["80:9121"]', false],
  ["api-staging", 'ports: ["80:8080"]', false],
])("whether users wait for %s with { %s }: %s", (name, keys, serves) => {
  expect(profilesOf(opened(`services: { ${name}: { image: a/b, ${keys} } }`).stack)[0]?.servesUsers).toBe(serves)
})

it("variables in the name of a secret leave it short enough for the managers", () => {
  const { stack } = opened(`services: { app: { image: a/b, secrets: [key] } }
secrets: { key: { file: key, name: "\${CI_PROJECT_PATH_SLUG}_\${CI_COMMIT_SHORT_SHA}_\${CI_PIPELINE_ID}_key" } }`)
  expect(stack.specs.services[0]?.TaskTemplate.ContainerSpec?.Secrets?.[0]?.SecretName).toMatch(/^(v\d_){3}key$/)
})

it("a variable that names a service's network or secret stands for a declared one", () => {
  const { stack } = opened(`services: { app: { image: a/b, networks: [$PROXY_NETWORK], secrets: [$KEY] } }
networks: { back: {}, proxy: {} }
secrets: { token: { external: true } }`)
  expect(stack.specs.services[0]?.TaskTemplate).toMatchObject({
    Networks: [{ Target: "stack_proxy" }],
    ContainerSpec: { Secrets: [{ SecretName: "token" }] },
  })
})

it.each([
  ["replicas: 6, resources: { reservations: { memory: 5G } }", "3 workers", []],
  ["replicas: 8, placement: { max_replicas_per_node: 1 }", "5 workers", []],
  ["replicas: 5, placement: { max_replicas_per_node: 1, constraints: [node.role == worker] }", "5 workers", []],
  ["resources: { reservations: { memory: 24G } }", "3 workers", ["nodes have 16 CPUs and 32 GiB"]],
  ['resources: { limits: { cpus: "6" } }', "3 workers", ["nodes have 8 CPUs and 16 GiB"]],
  ["resources: { reservations: { memory: 900G } }", "3 workers", []],
])("a stack with { %s } is taken to be for %s", (keys, workers, sizes) => {
  const { nodes, assumed } = opened(`services: { app: { image: a/b, deploy: { ${keys} } } }`)
  expect([clusterName(nodes), assumed]).toEqual([`3 managers and ${workers}`, sizes])
})

it("a variable in a list of secrets stands for one that the list does not have yet", () => {
  const { stack } = opened(`services: { app: { image: a/b, secrets: [one, $KEY] } }
secrets: { one: { external: true }, two: { external: true } }`)
  const names = stack.specs.services[0]?.TaskTemplate.ContainerSpec?.Secrets?.map(({ SecretName }) => SecretName)
  expect(names).toEqual(["one", "two"])
})

it("PGDATA in an environment that several services share concerns PostgreSQL alone", () => {
  const db = 'image: mysql, environment: [PGDATA=/pg], volumes: ["db:/var/lib/mysql"]'
  const [profile] = profilesOf(opened(`services: { db: { ${db} } }\nvolumes: { db: {} }`).stack)
  expect(profile?.unmountedData).toBeUndefined()
})
