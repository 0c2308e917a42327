import { expect, it } from "vitest"
import { clusterName } from "../../../sim/rehearsal/shape.ts"
import { profilesOf } from "../../../sim/rehearsal/stack/profile.ts"
import { opened } from "./opened.ts"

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
  ["replicas: 6, resources: { reservations: { memory: 5G } }", "3 workers", []],
  ["replicas: 8, placement: { max_replicas_per_node: 1 }", "5 workers", []],
  ["replicas: 5, placement: { max_replicas_per_node: 1, constraints: [node.role == worker] }", "5 workers", []],
  ["resources: { reservations: { memory: 24G } }", "3 workers", ["nodes have 16 CPUs and 32 GiB"]],
  ["resources: { reservations: { memory: 900G } }", "3 workers", []],
])("a stack with { %s } is taken to be for %s", (keys, workers, sizes) => {
  const { nodes, assumed } = opened(`services: { app: { image: a/b, deploy: { ${keys} } } }`)
  expect([clusterName(nodes), assumed]).toEqual([`3 managers and ${workers}`, sizes])
})
