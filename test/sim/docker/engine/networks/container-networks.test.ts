import { expect, test } from "vitest"
import { Cluster } from "../../../../../sim/index.ts"

type Task = ReturnType<Cluster["running"]>[number]

function only(cluster: Cluster, service: string): Task {
  const [task] = cluster.running(service)
  if (task === undefined) throw new Error(`no task of ${service} runs`)
  return task
}

function votingApp(): Cluster {
  const cluster = new Cluster({ seed: 11, managers: 1, workers: 3 })
  cluster.deploy({ path: "examples/voting-app.yml" }, "shop")
  cluster.converge()
  cluster.run(1_000)
  return cluster
}

test("in the voting app each service reaches those on its networks, and finds no others", () => {
  const cluster = votingApp()
  const reaches: ReadonlyArray<readonly [from: string, command: string, exitCode: number]> = [
    ["shop_vote", "nc -z redis 6379", 0],
    ["shop_vote", "nc -z shop_redis 6379", 0],
    ["shop_vote", "nc -z redis 80", 1],
    ["shop_vote", "ping -c 1 redis", 0],
    ["shop_worker", "nc -z db 5432 && nc -z redis 6379", 0],
    ["shop_worker", "pg_isready -h db", 0],
    ["shop_worker", "wget -qO- http://vote", 0],
    ["shop_worker", "curl -sf http://result:80/", 0],
    ["shop_vote", "nslookup db", 1],
    ["shop_vote", "nslookup tasks.db", 1],
    ["shop_vote", "nslookup db.shop_backend", 1],
    ["shop_vote", "getent hosts db", 2],
    ["shop_vote", "nc -z db 5432", 1],
    ["shop_vote", "ping -c 1 db", 1],
    ["shop_vote", "curl -s http://db:5432", 6],
    ["shop_db", "nc -z redis 6379", 1],
    ["shop_result", "nc -z worker 80", 1],
  ]
  for (const [from, command, exitCode] of reaches) {
    expect(cluster.exec(only(cluster, from), command), `${from}: ${command}`).toMatchObject({ exitCode })
  }
})

test("names and pages are printed as busybox prints them", () => {
  const cluster = votingApp()
  const worker = only(cluster, "shop_worker")
  const { stdout: hosts } = cluster.exec(worker, ["getent", "hosts", "vote"])
  const [virtualIp = ""] = hosts.split(" ")
  expect(hosts).toBe(`${virtualIp.padEnd(15)} vote\n`)
  expect(cluster.exec(worker, "nslookup vote")).toEqual({
    exitCode: 0,
    stderr: "",
    stdout: `Server:\t\t127.0.0.11\nAddress:\t127.0.0.11:53\n\nNon-authoritative answer:\nName:\tvote\nAddress: ${virtualIp}\n\nNon-authoritative answer:\n\n`,
  })
  const addresses = cluster
    .running("shop_vote")
    .flatMap((task) => task.NetworksAttachments ?? [])
    .flatMap(({ Addresses = [] }) => Addresses.map((address) => address.replace(/\/.*/, "")))
  const asked = cluster.exec(worker, "getent hosts tasks.vote").stdout.match(/^\S+/gm) ?? []
  expect(asked).toHaveLength(2)
  expect(addresses).toEqual(expect.arrayContaining([...asked]))
  expect(cluster.exec(worker, "nslookup nosuch").stdout).toContain("** server can't find nosuch: NXDOMAIN\n")
  expect(cluster.exec(worker, "nc -zv vote 80").stderr).toBe(`vote (${virtualIp}:80) open\n`)
  expect(cluster.exec(worker, "wget -qO- http://nosuch:1").stderr).toBe("wget: bad address 'nosuch:1'\n")
  expect(cluster.exec(worker, "wget -qO- vote:81").stderr).toBe(
    `wget: can't connect to remote host (${virtualIp}): Connection refused\n`,
  )
  const pages = new Set([1, 2, 3, 4].map(() => cluster.exec(worker, "wget -qO- http://vote").stdout))
  expect(pages.size).toBe(2)
  for (const { Status } of cluster.running("shop_vote"))
    expect([...pages].join("")).toContain(Status.ContainerStatus?.ContainerID?.slice(0, 12))
})

test("a cut link separates containers that can still find each other", () => {
  const cluster = votingApp()
  const db = only(cluster, "shop_db")
  cluster.updateService("shop_worker", (spec) => ({
    ...spec,
    TaskTemplate: { ...spec.TaskTemplate, Placement: { Constraints: [`node.id!=${db.NodeID}`] } },
  }))
  cluster.converge()
  const worker = only(cluster, "shop_worker")
  const hosts = [worker, db].map((task) => cluster.hostOf(task) ?? "")
  expect(hosts[0]).not.toBe(hosts[1])
  cluster.cut(hosts[0] ?? "", hosts[1] ?? "")
  expect(cluster.exec(worker, "getent hosts db").exitCode).toBe(0)
  expect(cluster.exec(worker, "nc -zv db 5432")).toMatchObject({
    exitCode: 1,
    stderr: expect.stringMatching(/^nc: db \(.*:5432\): No route to host\n$/),
  })
  expect(cluster.exec(worker, "ping -c 2 -W 1 db").stdout).toContain("2 packets transmitted, 0 packets received")
  cluster.heal()
  expect(cluster.exec(worker, "nc -z db 5432").exitCode).toBe(0)
})

test("until the managers know of a crash, connections still go to the dead task; then they do not", () => {
  const cluster = votingApp()
  cluster.scale("shop_vote", 3)
  cluster.converge()
  cluster.run(1_000)
  const redis = only(cluster, "shop_redis")
  const home = cluster.hostOf(redis)
  const victim = cluster.running("shop_vote").map((task) => cluster.hostOf(task) ?? "")
  const crashed = victim.find((host) => host !== home && host !== "manager1") ?? ""
  const results = () =>
    new Set([1, 2, 3].map(() => cluster.exec(redis, ["wget", "-q", "-O-", "http://vote"]).stderr.replace(/^.*: /, "")))
  expect(results()).toEqual(new Set([""]))
  cluster.crash(crashed)
  expect(results()).toEqual(new Set(["", "No route to host\n"]))
  cluster.runUntil(() => cluster.node(crashed).Status.State === "down")
  cluster.converge()
  cluster.run(1_000)
  expect(results()).toEqual(new Set([""]))
})

const stack = (waits: string) => `
services:
  app:
    image: node:20
    command: ["sh", "-c", ${JSON.stringify(waits)}]
  db:
    image: postgres:16-alpine
    command: ["sh", "-c", "sleep 20; exec postgres"]
`

test.each([
  "while ! nc -z db 5432; do echo waiting; sleep 1; done; echo up; exec npm start",
  "until nc -z db 5432 2>/dev/null\ndo\n  echo waiting\n  sleep 1\ndone\necho up\nexec npm start",
  "until pg_isready -h db >/dev/null 2>&1; do echo waiting; sleep 1; done; until nc -z db 5432; do :; done && echo up && npm start",
])("a start-up script that waits for the database goes on when it is up: %s", (script) => {
  const cluster = new Cluster({ seed: 3, managers: 1, workers: 2, strict: false })
  cluster.deploy({ text: stack(script) }, "shop")
  cluster.converge()
  const app = only(cluster, "shop_app")
  const printed = () => {
    const { engine } = cluster.world.host(app.NodeID ?? "") ?? {}
    return (engine?.logs(app.Status.ContainerStatus?.ContainerID ?? "", {}) ?? []).map(({ data }) => data)
  }
  cluster.run(10_000)
  expect(new Set(printed())).toEqual(new Set(["waiting\n"]))
  expect(cluster.exec(only(cluster, "shop_db"), "nc -z app 3000").exitCode).toBe(1)
  cluster.run(20_000)
  expect(printed().filter((line) => line === "up\n")).toHaveLength(1)
  expect(printed().at(-1)).toMatch(/^npm: not simulated/)
  expect(printed().length).toBeLessThan(23)
  expect(cluster.exec(only(cluster, "shop_db"), "nc -z app 3000").exitCode).toBe(0)
})

test("a health check that calls another service fails while that one is down", () => {
  const cluster = new Cluster({ seed: 5, managers: 1, workers: 2, strict: false })
  const healthcheck = `{ test: "nc -z db 5432 || exit 1", interval: 2s, retries: 2 }`
  const text = `
services:
  app: { image: node:20, healthcheck: ${healthcheck}, deploy: { restart_policy: { condition: none } } }
  db: { image: postgres:16 }
`
  cluster.deploy({ text }, "shop")
  cluster.converge()
  const { ID } = only(cluster, "shop_app")
  cluster.run(30_000)
  expect(only(cluster, "shop_app").ID).toBe(ID)
  cluster.scale("shop_db", 0)
  cluster.run(30_000)
  expect(cluster.tasks("shop_app").find((task) => task.ID === ID)?.Status).toMatchObject({
    Err: "task: non-zero exit (143): dockerexec: unhealthy container",
  })
})

test("a task finds its own names with its first instruction, and a loop waits for another service's task", () => {
  const cluster = new Cluster({ seed: 1, managers: 1, workers: 1 })
  const text = `
services:
  db: { image: nginx, deploy: { replicas: 0 } }
  app:
    image: busybox
    command: sh -c 'getent hosts app && getent hosts tasks.app && touch /self; until nslookup tasks.db; do sleep 1; done; touch /db; sleep 1d'
    deploy: { endpoint_mode: dnsrr, placement: { constraints: [node.role == worker] } }
`
  cluster.deploy({ text }, "s")
  cluster.converge()
  const found = () =>
    cluster.exec(cluster.running("s_app")[0] ?? expect.unreachable(), "ls /db /self").stdout.match(/\w+/g)
  expect(found()).toEqual(["self"])

  cluster.scale("s_db", 1)
  cluster.converge()
  cluster.run(2_000)
  expect(found()).toEqual(["db", "self"])
})
