import { expect, it } from "vitest"
import {
  always,
  assertSchedule,
  type ClusterRun,
  type ClusterStep,
  noLostRequests,
  outageAtMost,
  type RunOptions,
} from "../../../../sim/chaos/index.ts"
import { Cluster } from "../../../../sim/index.ts"

const url = "http://localhost:8080/"
const web = { image: "nginx:1.27", ports: ["8080:80"] }

function deploy(cluster: Cluster, services: object, more = {}): void {
  cluster.deploy({ text: JSON.stringify({ services, ...more }) }, "shop")
  cluster.converge()
}

/** A stack whose proxy runs on the manager, and has this configuration. */
function withProxy(cluster: Cluster, config: string, api: object, proxy = {}): void {
  const Data = btoa(`server { listen 80; location / { ${config} } }`)
  cluster.request({ op: "config.create", spec: { Name: "site", Data } })
  const configs = [{ source: "site", target: "/etc/nginx/conf.d/default.conf" }]
  const services = {
    proxy: { ...web, configs, deploy: { placement: { constraints: ["node.role == manager"] } }, ...proxy },
    api: { image: "nginx:1.27", ...api },
  }
  deploy(cluster, services, { configs: { site: { external: true } }, networks: { other: {} } })
}

function reportOf(steps: Array<ClusterStep>, options: RunOptions, checks = [noLostRequests(url)]): string {
  try {
    assertSchedule({ target: "cluster", seed: 1, managers: 1, workers: 2, steps }, checks, options)
  } catch (error) {
    return (error as Error).message
  }
  return expect.unreachable()
}

const wait: ClusterStep = { do: "heal", wait_ms: 5_000 }
const update: ClusterStep = { do: "force-update", service: "shop_web", wait_ms: 0 }

it("names the proxy that keeps an old address, with its log and the task that had the address", () => {
  const setup = (cluster: Cluster) =>
    withProxy(cluster, "proxy_pass http://api;", { deploy: { endpoint_mode: "dnsrr" } })
  const steps: Array<ClusterStep> = [{ do: "exit", service: "shop_api", exitCode: 1, wait_ms: 60_000 }]

  const report = reportOf(steps, { setup }, [outageAtMost(url, "40s")])

  expect(report).toMatch(/shop_proxy.1 on manager1 answered with HTTP 502\n.*\n {2}it logs: .*connect\(\) failed/)
  expect(report).toMatch(/the old address of shop_api.1\n.*\n {2}fix: Reach the service at its virtual IP/)
  expect(report).not.toContain("nothing")
})

it("says that the health check of a task that fails requests cannot fail", () => {
  const healthcheck = { test: "curl -fs http://localhost/ || true", interval: "1s" }
  const setup = (cluster: Cluster) => withProxy(cluster, "return 503;", {}, { healthcheck })

  expect(reportOf([wait], { setup })).toContain(
    "its health check cannot fail, because its last command always succeeds",
  )
})

it.each([
  ["curl -s http://localhost/", "its health check passes for any HTTP status, because its curl lacks -f"],
  ["test -e /etc/nginx/nginx.conf", "its health check had passed nevertheless"],
])("says that a task which answers with errors has passed the health check %j", (test, expected) => {
  const setup = (cluster: Cluster) => withProxy(cluster, "return 503;", {}, { healthcheck: { test, interval: "1s" } })

  expect(reportOf([wait], { setup })).toContain(expected)
})

it("the advice to use a virtual IP lets a proxy find a new task", () => {
  const setup = (cluster: Cluster) => withProxy(cluster, "proxy_pass http://api;", { deploy: { endpoint_mode: "vip" } })
  const steps: Array<ClusterStep> = [{ do: "exit", service: "shop_api", exitCode: 1, wait_ms: 60_000 }]

  assertSchedule({ target: "cluster", seed: 1, managers: 1, workers: 2, steps }, [outageAtMost(url, "40s")], { setup })
})

it("the advice to add a health check and start first lets an update of a slow service lose no request", () => {
  const healthcheck = { test: "curl -f http://localhost/", interval: "1s", start_period: "30s" }
  const services = { web: { ...web, healthcheck, deploy: { update_config: { order: "start-first" } } } }
  const images = { nginx: { startup: "12s", ports: [80] } }
  const setup = (cluster: Cluster) => deploy(cluster, services)

  assertSchedule({ target: "cluster", seed: 1, managers: 1, workers: 2, steps: [update] }, [noLostRequests(url)], {
    setup,
    images,
  })
})

it("names the task that refused because it starts slowly and has no health check", () => {
  const services = { web: { ...web, image: "acme/web:1", deploy: { update_config: { order: "start-first" } } } }
  const images = { "acme/web": { startup: "12s", ports: [80] } }
  const setup = (cluster: Cluster) => {
    deploy(cluster, services)
    cluster.run("15s")
  }

  expect(reportOf([update], { setup, images })).toMatch(
    /shop_web.1 on \w+ refused the connection at port 80\n.*\n.*did not listen at any port, .*\n {2}without a health check/,
  )
})

it.each(["drydock", "swarm"] as const)("names the order of an update that stops the only backend, in %s", (as) => {
  const setup = (cluster: Cluster) => withProxy(cluster, "proxy_pass http://api;", {})

  const report = reportOf([{ ...update, service: "shop_api" }], { setup, as })

  expect(report).toContain("shop_proxy.1 on manager1 answered with HTTP 502")
  expect(report).toContain("its update has the order stop-first: it stops its only replica")
})

it("names a restart policy that has run out, and does not blame the command first", () => {
  const setup = (cluster: Cluster) =>
    deploy(cluster, { web: { ...web, deploy: { restart_policy: { max_attempts: 1 } } } })
  const exit: ClusterStep = { do: "exit", service: "shop_web", exitCode: 1, wait_ms: 15_000 }

  const report = reportOf([exit, exit], { setup }, [outageAtMost(url, "30s")])

  expect(report).toMatch(/no task of shop_web took connections\n.*\n.*its restart policy allows no further attempt/)
  expect(report).toContain("fix: remove restart_policy.max_attempts, which is 1")
})

it("names the host of the only replica, which the managers still count", () => {
  const placement = { constraints: ["node.hostname == worker1"] }
  const setup = (cluster: Cluster) => deploy(cluster, { web: { ...web, deploy: { placement } } })

  const report = reportOf([{ do: "crash", host: "worker1", wait_ms: 10_000 }], { setup })

  expect(report).toContain("worker1 is down, and the managers have not noticed yet")
  expect(report).toContain("shop_web has only one replica")
  expect(report).toContain("no other node meets node.hostname == worker1")
})

const byName = (name: string) => `resolver 127.0.0.11; set $to ${name}; proxy_pass http://$to;`

it.each([
  [
    "a wrong port",
    "proxy_pass http://api:8000;",
    {},
    /shop_api.1 on \w+ refused .* 8000\n.*\n {2}it listens at port 80\n/,
  ],
  ["localhost", "proxy_pass http://127.0.0.1:3000;", {}, /127.0.0.1:3000, which is its own container/],
  ["an unknown name", byName("backend"), {}, /could not resolve backend: no service has that name/],
  ["the end of a service's name", byName("pi"), {}, /could not resolve pi: no service has that name/],
  ["a service on another network", byName("api"), { networks: ["other"] }, /it shares no network with shop_api/],
])("follows a proxy that passes requests to %s", (_, config, api, cause) => {
  expect(reportOf([wait], { setup: (cluster) => withProxy(cluster, config, api) })).toMatch(cause)
})

it("explains the request of a check of the user's own", () => {
  const setup = (cluster: Cluster) => withProxy(cluster, "proxy_pass http://api:8000;", {})
  const afterRun = (cluster: Cluster) => cluster.fetch(url).status === 200

  expect(reportOf([], { setup, afterRun }, [])).toMatch(
    /the last request that failed, .*\(HTTP 502\):\n {2}shop_proxy.1/,
  )
})

it("does not blame a status of the proxy itself on the backend of another request", () => {
  const config = "return 404; } location /api { proxy_pass http://api:8000;"
  const afterRun = (cluster: Cluster) => {
    const other = cluster.traffic(`${url}api`, { rate: 1_000 })
    cluster.run("10ms")
    other.stop()
    return cluster.fetch(url).status === 200
  }

  const report = reportOf([], { setup: (cluster) => withProxy(cluster, config, {}), afterRun }, [])

  expect(report).toContain("answered with HTTP 404")
  expect(report).not.toMatch(/8000|refused/)
})

it("does not explain a request that has failed in the setup, or one that its error has explained", () => {
  const setup = (cluster: Cluster) => {
    expect(() => cluster.fetch(url)).toThrow()
    deploy(cluster, { web })
  }
  expect(reportOf([], { setup, afterRun: () => false }, [])).not.toContain("the last request")

  const report = reportOf([], { setup, afterRun: (cluster) => cluster.fetch("http://localhost:81/") }, [])
  expect(report.match(/no service publishes port 81/g)).toHaveLength(1)
})

it("names the interval of the health check that a new task waits for, and an update's parallelism", () => {
  const healthcheck = { test: "true", interval: "50s" }
  const services = { web: { ...web, healthcheck, deploy: { replicas: 2, update_config: { parallelism: 0 } } } }

  const report = reportOf([update], { setup: (cluster) => deploy(cluster, services) }, [outageAtMost(url, "20s")])

  expect(report).toContain("its health check has the interval 50s")
  expect(report).toContain("it stops all replicas at once (parallelism: 0)")
})

it("hides the secrets of a task whose log it quotes", () => {
  const command = ["sh", "-c", "echo ERROR: cannot log in with $$PASSWORD; exec sleep 1d"]
  const services = { web: { image: "alpine", ports: ["8080:80"], command, environment: ["PASSWORD=hunter2222"] } }

  const report = reportOf([wait], { setup: (cluster) => deploy(cluster, services) })

  expect(report).toContain("it logs: ERROR: cannot log in with ***")
  expect(report).not.toContain("hunter2222")
})

it("the error of a fetch says which ports are open", () => {
  const cluster = new Cluster({ seed: 1, managers: 1, workers: 0 })
  deploy(cluster, { web: { ...web, ports: ["8080:8000"] } })

  expect(() => cluster.fetch(url)).toThrow(/refused the connection at port 8000\n.*\n {2}it listens at port 80\n/)
  expect(() => cluster.fetch("http://localhost:80/")).toThrow("no service publishes port 80, only 8080 (shop_web)")
})

const postgres = (volumes: Array<string>) => ({
  db: { image: "postgres:17", environment: ["POSTGRES_PASSWORD=example"], volumes },
})
const restartsDb: Array<ClusterStep> = [{ do: "oom", service: "shop_db", wait_ms: 20_000 }]
const failing = (volumes: Array<string>): RunOptions => ({
  as: "swarm",
  setup: (cluster) => deploy(cluster, postgres(volumes), { volumes: { data: {} } }),
  afterRun: () => false,
})

it.each([
  ["no volume", []],
  ["a volume beside its data", ["data:/var/lib/postgres/data"]],
  ["a volume that the image's own hides", ["data:/var/lib/postgresql"]],
])("names a database with %s that has started empty", (_, volumes) => {
  expect(reportOf(restartsDb, failing(volumes), [])).toMatch(
    /shop_db has started empty on \w+: it keeps its data in \/var\/lib\/postgresql\/data/,
  )
})

it("does not name a database that has kept its data, or has started only once", () => {
  expect(reportOf(restartsDb, { ...failing([]), as: "drydock" }, [])).not.toContain("empty")
  expect(reportOf([], failing([]), [])).not.toContain("empty")
})

it("leaves out the steps that have changed nothing, and a section with nothing to say", () => {
  const steps: Array<ClusterStep> = [
    { do: "start", host: "worker1", wait_ms: 0 },
    { do: "rollback", service: "shop_web", wait_ms: 1_000 },
    { do: "scale", service: "shop_web", replicas: 2, wait_ms: 20_000 },
  ]
  const isSick = always<ClusterRun>("it has not healed", ({ isHealed }) => !isHealed)

  const report = reportOf(steps, { setup: (cluster) => deploy(cluster, { web }) }, [isSick])

  expect(/what happened:\n(.*?)\n\n/s.exec(report)?.[1]?.split("\n")).toEqual([
    expect.stringContaining("shop_web"),
    expect.stringContaining("the check fails"),
  ])
  expect(report).not.toContain("what is wrong")
})
