import { expect, it } from "vitest"
import { Checkout, sleeper } from "../../client/deploy/project.ts"
import { endOf, startOf } from "../stack/project.ts"

const healthcheck = { test: "true", interval: "1s" }

function building(services: object, more = {}) {
  const shop = new Checkout({ managers: 3, workers: 1 })
  shop.write(
    "app/Dockerfile",
    'FROM alpine\nCOPY version /\nSTOPSIGNAL SIGKILL\nHEALTHCHECK --interval=1s CMD true\nCMD ["sleep", "1d"]\n',
  )
  shop.write("app/version", "one")
  shop.save(services, more)
  return shop
}

it("builds for every node, restarts nothing for the same sources, and starts a checked replacement first", async () => {
  const shop = building({
    app: { build: "app", image: "shop/app", ports: ["80:80"] },
    agent: { image: "shop/app", deploy: { mode: "global" } },
  })
  expect(await shop.deploys()).toMatch(/^app: http:\/\/[\d.]+:80$/m)
  expect(shop.cluster.running("shop_agent").map((task) => shop.cluster.exec(task, "cat /version").stdout)).toEqual(
    Array(4).fill("one"),
  )
  expect(await shop.deploys()).toContain("is at release 1")
  shop.write("app/version", "two")
  const before = shop.objects()
  expect(await shop.deploys(0, "--dry-run")).toMatch(/~ app +image shop\/agent@\w{12} -> /)
  expect(shop.objects()).toEqual(before)
  await shop.deploys()
  const [old, next, third] = shop.started("app")
  expect([shop.shell("app", "cat /version"), third]).toEqual(["two", undefined])
  expect(startOf(next)).toBeLessThan(endOf(old))
})

it("restarts no service when another one begins or ceases to use its image", async () => {
  const app = { build: "app" }
  const shop = building({ jobs: app, web: app })
  shop.write("other/Dockerfile", 'FROM alpine\nSTOPSIGNAL SIGKILL\nCMD ["sleep", "1d"]\n')
  await shop.deploys()

  const other = { build: "other" }
  for (const others of [{ backup: app, jobs: app }, { admin: other, jobs: other }, { admin: app }]) {
    shop.save({ ...others, web: app })
    await shop.deploys()
    expect(shop.started("web")).toHaveLength(1)
  }
  expect(shop.shell("admin", "cat /version")).toBe("one")
})

it.each([
  ["has no health check", { healthcheck: undefined }],
  ["writes to a volume", { volumes: ["./data:/data"] }],
  ["has a host port", { ports: ["127.0.0.1:80:80"] }],
  ["asks for it", { deploy: { update_config: { order: "stop-first" } } }],
])("stops a task first if its service %s", async (_, keys) => {
  const shop = new Checkout()
  for (const V of [1, 2]) {
    shop.save({ app: { ...sleeper, healthcheck, environment: { V }, ...keys } })
    await shop.deploys()
  }
  const [old, next] = shop.started("app")
  expect(startOf(next)).toBeGreaterThanOrEqual(endOf(old))
})

it("refuses all that cannot work in one message, before it builds", async () => {
  const shop = building(
    {
      app: { build: "app", platform: "linux/s390x", privileged: true, networks: ["outside"] },
      copy: { ...sleeper, volumes_from: ["app"], networks: { default: { ipv4_address: "10.5.0.2" } } },
      many: { ...sleeper, scale: 2, volumes: ["data:/data"] },
    },
    { volumes: { data: {} }, networks: { outside: { external: true } } },
  )
  const paths: string[] = []
  shop.intercept = (request, send) => {
    paths.push(new URL(request.url).pathname)
    return send()
  }
  const text = await shop.deploys(1)
  for (const word of [
    "is for linux/s390x",
    "--allow privileged",
    "volumes_from cannot",
    "ipv4_address cannot",
    "replicas share",
    '"outside" is declared',
  ])
    expect(text).toContain(word)
  expect(paths).not.toContain("/build")
})

it.each([
  ["is missing", false],
  ["was created for one engine, as a project's README says", true],
])("names the commands that help if an external network %s", async (_, isLocal) => {
  const shop = new Checkout()
  shop.save({ app: { ...sleeper, networks: ["outside"] } }, { networks: { outside: { external: true } } })
  if (isLocal) await shop.run("network", "create", "outside")
  for (const [, command = ""] of (await shop.deploys(1)).matchAll(/'drydock ([^']+)'/g))
    expect(await shop.run(...command.split(" "))).toMatchObject({ code: 0 })
  await shop.deploys()
  expect(shop.started("app")).toHaveLength(1)
})

it("names .env once if it is also a service's env_file", async () => {
  const shop = new Checkout()
  shop.save({ app: { ...sleeper, env_file: ".env" } })
  shop.write(".env", "A=1\n")
  expect(await shop.deploys(0, "--dry-run")).toMatch(/environment from [^,]*\.env\n/)
})

it("changes nothing if a build fails", async () => {
  const shop = building({ app: { build: "app" }, other: sleeper })
  shop.write("app/Dockerfile", "FROM alpine\nRUN false\n")
  expect(await shop.deploys(1)).toMatch(/Step 2\/2 : RUN false.*returned a non-zero code/s)
  expect(shop.objects().services).toEqual([])
})

it("reads .env, overrides and profiles, resolves compose's names on a bridge network, and rotates secrets", async () => {
  const shop = new Checkout()
  shop.save(
    {
      web: { image: "nginx", container_name: "front" },
      app: { ...sleeper, links: ["web:www"], secrets: ["key"] },
      debug: { ...sleeper, profiles: ["debug"] },
    },
    { networks: { default: { driver: "bridge" } }, secrets: { key: { file: "key" } } },
  )
  shop.write(".env", "WORD=hello\r\n")
  shop.write("compose.override.yaml", "services: { app: { environment: [WORD] } }")
  for (const key of ["one", "two"]) {
    shop.write("key", key)
    await shop.deploys()
  }
  expect(
    shop.shell("app", "wget -qO /dev/null front && wget -qO /dev/null www && echo $WORD $(cat /run/secrets/key)"),
  ).toBe("hello two")
  expect(shop.started("debug")).toEqual([])
})

const crashing = { ...sleeper, command: "false" }
const version = (V: number, more = {}) => ({ ...sleeper, environment: { V }, ...more })

it.each([
  ["an update crashes", { app: crashing }],
  ["a new service crashes", { added: crashing }],
  [
    "a migration fails",
    {
      migrate: crashing,
      app: version(2, { depends_on: { migrate: { condition: "service_completed_successfully" } } }),
    },
  ],
])("rolls all services back if %s, also when it is tried again", async (_, broken) => {
  const shop = new Checkout()
  shop.save({ app: version(1), other: version(1) })
  await shop.deploys()
  shop.save({ app: version(2), other: version(2), ...broken })
  for (const release of [2, 4]) {
    expect(await shop.deploys(4)).toContain(`Release ${release} has failed, and was rolled back`)
    expect([shop.shell("app", "echo $V"), shop.shell("other", "echo $V"), shop.objects().services.length]).toEqual([
      "1",
      "1",
      2,
    ])
  }
})

it("does not roll back if the file says to pause", async () => {
  const shop = new Checkout()
  shop.save({ app: version(1), other: version(1) })
  await shop.deploys()
  shop.save({ app: { ...crashing, deploy: { update_config: { failure_action: "pause" } } }, other: version(2) })
  await shop.deploys(3)
  expect(shop.shell("other", "echo $V")).toBe("2")
})

it("does not replace a release that was committed during its build", async () => {
  const shop = building({ app: { build: "app" } })
  shop.intercept = async (request, send) => {
    if (request.url.includes("/build?")) await shop.deploy("services: { app: { image: nginx } }")
    return send()
  }
  expect(await shop.deploys(1)).toContain("was committed after this command had begun")
})

it("runs a script once, but restarts a worker that exits with 0 when its health check stops it", async () => {
  const shop = building({ script: { ...sleeper, command: "true" }, worker: { build: "app" } })
  shop.write(
    "app/Dockerfile",
    "FROM alpine\nHEALTHCHECK --interval=1s CMD test ! -e /ill\nCMD trap 'exit 0' TERM; while true; do sleep 1; done\n",
  )
  await shop.deploys()
  shop.shell("worker", "touch /ill")
  shop.cluster.run("2m")
  expect(shop.started("script")).toHaveLength(1)
  expect(shop.started("worker").map(({ State }) => `${State.Status} ${State.ExitCode}`)).toEqual([
    "exited 0",
    "running 0",
  ])
})

it("does not return to a detached release whose new service crashes", async () => {
  const shop = new Checkout()
  shop.save({ app: version(1) })
  expect(await shop.deploys()).toContain("outside its mounts and volumes is lost")
  shop.save({ app: version(2), added: crashing })
  expect(await shop.deploys(0, "--detach")).toContain("If the release fails, the managers roll it back")
  shop.cluster.run("1m")
  shop.save({ app: crashing })
  await shop.deploys(4)
  expect(shop.shell("app", "echo $V")).toBe("1")
})

it("does not count a completed migration among the tasks of a drained node", async () => {
  const shop = new Checkout()
  const depends_on = { migrate: { condition: "service_completed_successfully" } }
  const deploy = { placement: { constraints: ["node.hostname==worker1"] } }
  shop.save({ migrate: { ...sleeper, command: "true", deploy }, app: { ...sleeper, depends_on } })
  await shop.deploys()
  await shop.run("node", "drain", "worker1")
  expect((await shop.run("why", "worker1")).text).toContain("drained, with 0 tasks")
})
