import { describe, expect, it } from "vitest"
import { Cluster } from "../../../sim/index.ts"

const on = (host: string): string => `deploy: { placement: { constraints: [node.hostname==${host}] } }`

/** A client on worker1 and a server on worker2. */
function pair(client: string, server = "nginx") {
  const cluster = new Cluster({ seed: 1, managers: 1, workers: 2 })
  const text = `
services:
  client: { image: ${client}, entrypoint: sleep 1d, ${on("worker1")} }
  server: { image: ${server}, environment: { POSTGRES_HOST_AUTH_METHOD: trust }, ${on("worker2")} }`
  cluster.deploy({ text }, "s")
  cluster.converge()
  const run = (command: string) => {
    const { now } = cluster
    return { ...cluster.exec(cluster.running("s_client")[0], command), took_ms: cluster.now - now }
  }
  /** Does something while the next command runs. */
  const later = (delay_ms: number, act: () => void) => cluster.world.queue.after(delay_ms, act)
  return { cluster, run, later }
}

describe("latency between two hosts", () => {
  it.each([
    ["alpine", "nginx", "nc -z server 80", 1],
    ["alpine", "nginx", "nc -z server 81; echo $?", 1],
    ["alpine", "nginx", "wget -qO- server", 2],
    ["alpine", "traefik/whoami", "wget -qO /dev/null server", 2],
    ["redis", "redis", "printf 'set a 1\\nincr a\\nget a\\n' | redis-cli -h server", 4],
    ["node", "nginx", `node -e 'fetch("http://server").then((r) => console.log(r.status))'`, 2],
    ["python", "nginx", `python -c 'import socket; socket.create_connection(("server", 80))'`, 1],
  ])("delays %s's requests to %s, and changes no result: %s", (client, server, command, roundTrips) => {
    const { cluster, run } = pair(client, server)
    const good = run(command)
    cluster.setLink("worker1", "worker2", { latency: "500ms" })
    const slow = run(command)
    expect(slow).toMatchObject({ exitCode: 0, stdout: good.stdout })
    expect((slow.took_ms - good.took_ms) / 1_000).toBeCloseTo(roundTrips, 1)
    cluster.recover()
    expect(run(command).took_ms).toBeCloseTo(good.took_ms, -2)
  })

  it("delays SQL queries", () => {
    const { cluster, run } = pair("postgres", "postgres")
    cluster.setLink("worker1", "worker2", { latency: "500ms" })
    const { stdout, took_ms } = run("psql -h server -U postgres -Atc 'select 1'")
    expect([stdout, took_ms >= 2_000]).toEqual(["1\n", true])
  })

  it("shows in ping, counts once if it is one-way, and makes timeouts expire", () => {
    const { cluster, run } = pair("nginx")
    cluster.setLink("worker2", "worker1", { latency: "1500ms", oneWay: true })
    expect(run("curl -s -m 1 server")).toMatchObject({ exitCode: 28 })
    expect(run("curl -s -m 2 server")).toMatchObject({ exitCode: 28 })
    expect(run("curl -s -m 4 server")).toMatchObject({ exitCode: 0 })
    const other = pair("alpine")
    other.cluster.setLink("worker2", "worker1", { latency: "1500ms", oneWay: true })
    expect(other.run("ping -c 3 server").stdout).toMatch(/3 packets received.*= 1500.100\//s)
  })

  it("lets a request survive a cut that begins while it is on its way", () => {
    const { cluster, run, later } = pair("redis", "redis")
    cluster.setLink("worker1", "worker2", { latency: "500ms" })
    later(1_200, () => cluster.cut("worker1", "worker2"))
    later(5_000, () => cluster.heal())
    const { stdout, took_ms } = run("redis-cli -h server incr a")
    expect([stdout, took_ms > 5_000]).toEqual(["1\n", true])
  })

  it.each([700, 1_200])("gets no answer from a server that exits after %i ms", (at_ms) => {
    const { cluster, run, later } = pair("redis", "redis")
    cluster.setLink("worker1", "worker2", { latency: "500ms" })
    later(at_ms, () => cluster.act({ do: "exit", service: "s_server" }))
    expect(run("redis-cli -h server incr a")).toMatchObject({ exitCode: 1, stdout: "" })
  })
})

it.each<[string, (cluster: Cluster) => void]>([
  ["one link", (cluster) => cluster.setLink("worker1", "worker2", { loss: 0.2 })],
  ["all links", (cluster) => cluster.setNetwork({ loss: 0.2, delay: 0.3, duplication: 0.3, reorder: true })],
])("loss on %s drops pings, and delays a stream without changing it", (_, inject) => {
  const { cluster, run } = pair("alpine", "alpine, command: nc -lk -p 7 -e cat")
  inject(cluster)
  expect(run("ping -q -c 100 -i 0.01 server").stdout).toMatch(/ [234]\d% packet loss/)
  const { stdout, took_ms } = run("for i in $(seq 30); do echo $i; sleep 0.001; done | nc server 7")
  expect([stdout, took_ms > 200]).toEqual([run("seq 30").stdout, true])
})

describe("a step of a host's clock", () => {
  it.each([
    ["alpine", "a=$(date +%s); sleep 10; echo $(($(date +%s) - a)) 10"],
    ["alpine", "touch /a; sleep 10; touch /b; echo $(($(stat -c %Y /b) - $(stat -c %Y /a))) 10"],
    ["node", "node -e 'a = Date.now(); setTimeout(() => console.log((Date.now() - a) / 1e3, process.uptime()), 1e4)'"],
    [
      "python",
      "python -c 'import time as t; a, b = t.time(), t.monotonic(); t.sleep(10); print(t.time() - a, t.monotonic() - b)'",
    ],
  ])("moves the dates of %s, but not its timers: %s", (image, command) => {
    const { cluster, run, later } = pair(image)
    for (const step_s of [3_600, -7_200]) {
      later(5_000, () => cluster.stepClock("worker1", step_s * 1_000))
      const { stdout, took_ms } = run(command)
      expect([...stdout.split(" ").map(Number), took_ms / 1_000].map(Math.round)).toEqual([step_s + 10, 10, 10])
    }
  })

  it("expires a lease in a Redis on that host early", () => {
    const { cluster, run } = pair("redis", "redis")
    run("redis-cli -h server set lease me ex 60")
    cluster.stepClock("worker1", "2m")
    expect(run("redis-cli -h server exists lease").stdout).toBe("1\n")
    cluster.stepClock("worker2", "2m")
    expect(run("redis-cli -h server exists lease").stdout).toBe("0\n")
  })
})
