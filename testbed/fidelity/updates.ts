/** A stack that is deployed with VERSION=1, and updated to VERSION=2 under 20 requests a second to port 8080 of all nodes. */
export interface UpdateScenario {
  readonly name: string
  readonly text: string
}

/** What a client outside the cluster saw, and the service's `UpdateStatus.State` in the end. */
export interface UpdateResult {
  readonly sent: number
  readonly failed: number
  readonly state: string
}

export const updateHosts = { managers: 1, workers: 1 }

/** Listens after 3 s. On SIGTERM, it stops listening and finishes its open requests. */
const httpd = (port = "80") => ({
  image: "busybox",
  command: [
    "sh",
    "-c",
    `mkdir /www; echo $VERSION >/www/index.html; sleep 3; httpd -f -p ${port} -h /www & trap 'kill $$!; sleep 1; exit' TERM; wait`,
  ],
})

/** Takes 5 s for a response, and exits on SIGTERM at once. */
const impatientServer = `process.on("SIGTERM", () => process.exit())
  require("http").createServer(({ url }, response) => setTimeout(() => response.end("$VERSION"), url === "/" ? 5000 : 0)).listen(80)`

const healthcheck = {
  test: "wget -qO- 127.0.0.1/index.html",
  interval: "1s",
  retries: 3,
  start_period: "6s",
  start_interval: "1s",
}

function scenario(name: string, service: object, replicas: number, order: string): UpdateScenario {
  const deploy = { replicas, update_config: { order, failure_action: "rollback" } }
  return { name, text: JSON.stringify({ services: { web: { ...service, ports: ["8080:80"], deploy } } }) }
}

export const updateScenarios: ReadonlyArray<UpdateScenario> = [
  scenario("one replica, start-first", { ...httpd(), healthcheck }, 1, "start-first"),
  scenario("one replica, stop-first", { ...httpd(), healthcheck }, 1, "stop-first"),
  scenario("two replicas, start-first, no health check", httpd(), 2, "start-first"),
  scenario(
    "three replicas, stop-first, an unhealthy version is rolled back",
    { ...httpd("$$((79 + $VERSION))"), healthcheck },
    3,
    "stop-first",
  ),
  scenario(
    "two replicas, start-first, the server exits with open requests",
    { image: "node:22-alpine", command: ["node", "-e", impatientServer], healthcheck },
    2,
    "start-first",
  ),
]
