// What the manuals of projects tell their users to do after the first day.

import { execFileSync, spawn } from "node:child_process"
import { describe, expect, it, onTestFinished } from "vitest"
import { endOf, startOf } from "../../cli/stack/project.ts"
import { Site } from "../../scheduler/groups/scenarios/site.ts"
import { Checkout, sleeper } from "./project.ts"

const server = { ...sleeper, restart: "always" }
const onWorker = { placement: { constraints: ["node.role==worker"] } }
const volumes = { data: {} }

/** Deploys the service "app", which then writes a row. */
async function withRow(shop: Checkout, app: object, ...flags: ReadonlyArray<string>): Promise<string> {
  shop.save({ app: { ...server, ...app } }, { volumes })
  const text = await shop.deploys(0, ...flags)
  shop.shell("app", "echo precious >/data/row")
  shop.cluster.run("20s")
  return text
}

async function runs(shop: Checkout, line: string, exitCode = 0): Promise<string> {
  const { code, text } = await shop.run(...line.split(" "))
  expect(code, text).toBe(exitCode)
  return text
}

describe("after down", () => {
  it.each([
    ["a folder of the project", { volumes: ["./state:/data"] }],
    ["an anonymous volume", { volumes: ["/data"] }],
    ["a volume on another node", { volumes: ["data:/data"], deploy: onWorker }],
    ["a folder of another node", { volumes: ["/srv/data:/data"], deploy: onWorker }],
  ])("up and run do not start without %s, and a deploy finds it again", async (_, app) => {
    const shop = new Checkout()
    await withRow(shop, app)
    await runs(shop, "compose down --yes")
    for (const line of ["up -d", "create", "run --rm app true"])
      expect(await runs(shop, `compose ${line}`, 1)).toMatch(/would not get.*'drydock deploy'.* -p/s)
    await runs(shop, "compose -p other --dry-run create")

    shop.write("state/log", "of a local test")
    await shop.deploys()
    expect(shop.shell("app", "cat /data/*")).toBe("precious")
  })

  it("with --volumes, the engine may start afresh", async () => {
    const shop = new Checkout()
    await withRow(shop, { volumes: ["./state:/data", "data:/more"], deploy: onWorker })
    await runs(shop, "compose down --volumes", 1)
    await runs(shop, "compose down --yes --volumes --keep-folders=false")
    await runs(shop, "compose --dry-run create")
  })

  it("the refusal says that another project name does not rename a volume with a name of its own", async () => {
    const shop = new Checkout()
    shop.save(
      { app: { ...server, volumes: ["data:/data"], deploy: onWorker } },
      { volumes: { data: { name: "rows" } } },
    )
    await shop.deploys()
    await runs(shop, "compose down --yes")
    expect(await runs(shop, "compose create", 1)).toContain("another 'name:' for the volume rows")
  })

  it("the engine may run a project whose volumes it has, or are empty and anonymous", async () => {
    const shop = new Checkout({ workers: 0 })
    await withRow(shop, { volumes: ["data:/data", "/cache"], network_mode: "none" })
    await runs(shop, "compose down --yes")
    await runs(shop, "compose create")
  })

  it.each([
    ["seed", true],
    ["seed", false],
    ["all", false],
  ])("a deploy remembers the answer %s for a path with data (tracked: %s)", async (answer, isTracked) => {
    const shop = new Checkout({ workers: 0 })
    shop.write("state/row", "local")
    if (isTracked) shop.track("state")
    await withRow(shop, { volumes: ["./state:/data"] }, "--path", `./state=${answer}`)
    await runs(shop, "compose down --yes")
    await shop.deploys()
    expect(shop.shell("app", "cat /data/row")).toBe("precious")
  })

  it("a deploy does not ship ignored files by an answer that was rolled back", async () => {
    const shop = new Checkout({ workers: 0 })
    shop.write("site/.gitignore", "token")
    for (const file of ["site/page", "site/token"]) shop.write(file, "local")
    shop.track("site")
    await withRow(shop, { volumes: ["./site:/data"] })
    await shop.deploys(0, "--path", "./site=all")
    await runs(shop, "stack rollback shop")
    expect(shop.shell("app", "ls /data")).toBe("page\nrow")
    await runs(shop, "compose down --yes")
    await shop.deploys()
    expect(shop.shell("app", "ls /data")).toBe("page\nrow")
  })

  it("a deploy finds a seeded file again", async () => {
    const shop = new Checkout({ workers: 0 })
    shop.write("row", "local")
    await withRow(shop, { volumes: ["./row:/data/row"] }, "--path", "./row=seed")
    await runs(shop, "compose down --yes")
    await shop.deploys()
    expect(shop.shell("app", "cat /data/row")).toBe("precious")
  })
})

it("start and restart say that a backup in the local data folder is not restored, and what restores it", async () => {
  const shop = new Checkout({ workers: 0 })
  await withRow(shop, { volumes: ["./state:/data"] })
  expect(await runs(shop, "compose restart")).not.toContain("Warning")
  await runs(shop, "compose stop --yes")
  shop.write("state/row", "restored")
  for (const command of ["start", "restart"])
    expect(await runs(shop, `compose ${command}`)).toMatch(/not your local \.\/state.* volume import shop_state-/)
})

it("commands for containers name the command that takes a deployed service", async () => {
  const shop = new Checkout({ workers: 0 })
  await withRow(shop, { container_name: "store", volumes: ["data:/data"] })
  for (const command of ["stop", "start", "restart"])
    expect(await runs(shop, `${command} store`, 1)).toContain(`'drydock compose -p shop ${command} app'`)
  expect(await runs(shop, "cp shop-app-1:/data -", 1)).toContain("'drydock compose -p shop cp' with app:PATH")
  expect(await runs(shop, "stop other", 1)).not.toContain("compose")
})

it("a backup can be restored with run -v once the volume's home is down", async () => {
  const shop = new Checkout()
  await withRow(shop, { volumes: ["data:/data"], deploy: onWorker })
  const create = () => shop.run("run", "-d", "-v", "shop_data:/data", "alpine")
  expect((await create()).text).toContain("is on worker1")
  shop.cluster.apply({ type: "crash", host: "worker1" })
  shop.cluster.run("1m")
  expect((await create()).code).toBe(0)
})

it("an export names the host folder that no archive has, also after down", async () => {
  const shop = new Checkout({ workers: 0 })
  await withRow(shop, { volumes: ["/srv/data:/data", "data:/more"] })
  await runs(shop, "compose down --yes")
  const [volume, anchor] = (await runs(shop, "volume ls --cluster -q")).split("\n")
  expect(await runs(shop, `volume export ${anchor}`, 1)).toContain("lacks the files of /srv/data on manager1")
  expect(await runs(shop, `volume export ${volume}`)).not.toContain("lacks")
})

describe("where the image declares a volume, a deploy", () => {
  const redis = (...mounts: ReadonlyArray<string>) => ({ ...server, image: "redis:alpine", volumes: mounts })

  it.each([
    ["drops a host folder", "/srv/data", redis("/srv/data:/data"), redis()],
    ["moves a mount", "shop_data", redis("data:/data"), redis("data:/other")],
  ])("asks before it %s", async (_, name, before, app) => {
    const shop = new Checkout({ workers: 0 })
    await withRow(shop, before)
    shop.save({ app }, { volumes })
    expect(await shop.deploys(1)).toContain("app would lose its data in /data, and get a new, empty volume")
    expect(shop.shell("app", "cat /data/row")).toBe("precious")
    await shop.deploys(0, "--path", `${name}=detach`)
    expect(shop.shell("app", "ls /data")).toBe("")
  })

  it.each([
    ["drops a host folder", "/srv/data", redis("/srv/data:/data"), redis()],
    ["drops a volume", "shop_data", redis("data:/data"), redis()],
    ["moves a mount", "shop_data", redis("data:/data"), redis("data:/other")],
  ])("asks after down too, and only once, before it %s", async (_, name, before, app) => {
    const shop = new Checkout({ workers: 0 })
    await withRow(shop, before)
    await runs(shop, "compose down --yes")
    shop.save({ app }, { volumes })
    expect(await shop.deploys(1)).toContain("app would lose its data in /data, and get a new, empty volume")
    await shop.deploys(0, "--path", `${name}=detach`)
    await runs(shop, "compose down --yes")
    await shop.deploys()
  })

  it("asks nothing after down about a log folder, or a volume that the file replaces", async () => {
    const shop = new Checkout({ workers: 0 })
    await withRow(shop, redis("data:/data", "/srv/a:/logs"))
    await runs(shop, "compose down --yes")
    shop.save({ app: redis("next:/data") }, { volumes: { next: {} } })
    await shop.deploys()
  })

  it("goes by the deployed image if the manager cannot pull the next one", async () => {
    const shop = new Checkout()
    await withRow(shop, { ...redis("/srv/data:/data"), deploy: onWorker })
    shop.save({ app: { ...redis(), image: "redis:7", deploy: onWorker } })
    shop.intercept = async ({ url }, send) =>
      url.includes("/images/create") ? Response.json({ message: "no matching manifest" }, { status: 404 }) : send()
    expect(await shop.deploys(1)).toContain("app would lose its data in /data")
  })

  it("asks before a new image covers a folder within a mount", async () => {
    const shop = new Checkout({ workers: 0 })
    shop.write("Dockerfile", "FROM alpine\nVOLUME /data/cache")
    await withRow(shop, { image: "app", build: ".", volumes: ["data:/data"] })
    shop.write("Dockerfile", "FROM alpine\nVOLUME /data/cache /data/db")
    const text = await shop.deploys(1)
    expect(text).toMatch(/its data in \/data\/db.*mount that folder of shop_data there too/)
    expect(text).not.toContain("its data in /data/cache")
  })

  it("drops log folders unasked, also within that volume", async () => {
    const shop = new Checkout({ workers: 0 })
    await withRow(shop, redis("/srv/a:/logs", "/srv/b:/data/logs"))
    shop.save({ app: redis() })
    await shop.deploys()
    expect(shop.shell("app", "cat /data/row")).toBe("precious")
  })
})

it.each([
  ["does not pull an app that only workers run", "nginx", "nginx:1.27", onWorker, false],
  ["pulls an app that it may run", "nginx", "nginx:1.27", {}, true],
  ["pulls the successor of an image with a volume", "redis:alpine", "redis:7", onWorker, true],
])("to look for new volumes, a manager %s", async (_, image, next, deploy, pulls) => {
  const shop = new Checkout()
  const app = { ...server, image, volumes: ["data:/data"], deploy }
  await withRow(shop, app)
  shop.save({ app: { ...app, image: next } }, { volumes })
  await shop.deploys(0, "--dry-run")
  await runs(shop, `image inspect ${next}`, pulls ? 0 : 1)
})

describe("when the checkout is ahead of the cluster", () => {
  it("run and restart name the edited files of their service, and nothing else", async () => {
    const shop = new Checkout({ workers: 0 })
    const files = ["conf/access", "token", "settings"]
    for (const file of files) shop.write(file, "old")
    const app = { ...server, volumes: ["./conf:/conf:ro", "./state:/data"], secrets: ["token"], configs: ["settings"] }
    shop.save(
      { app, other: server },
      { secrets: { token: { file: "token" } }, configs: { settings: { file: "settings" } } },
    )
    await shop.deploys()
    shop.write("state/log", "of a local test")
    expect(await runs(shop, "compose run app true")).toBe("")

    for (const file of files) shop.write(file, "new")
    const warning = "differs in ./token, ./settings, ./conf. To apply that: drydock deploy app"
    for (const line of ["restart", "run app true"]) expect(await runs(shop, `compose ${line}`)).toContain(warning)
    for (const line of ["restart other", "-p shop restart"])
      expect(await runs(shop, `compose ${line}`)).not.toContain("Warning")
    await shop.deploys(0, "app")
    expect(await runs(shop, "compose run app cat /conf/access")).toBe("new")
  })

  it("restart does not read a secret from a pipe", async () => {
    const shop = new Checkout({ workers: 0 })
    shop.write("token", "old")
    shop.save({ app: { ...server, secrets: ["token"] } }, { secrets: { token: { file: "token" } } })
    await shop.deploys()
    execFileSync("sh", ["-c", "rm token && mkfifo token"], { cwd: shop.folder })
    // Without a writer, a read would hang instead of failing this test.
    const writer = spawn("sh", ["-c", "echo new >token"], { cwd: shop.folder })
    onTestFinished(() => void writer.kill())
    expect(await runs(shop, "compose restart")).not.toContain("Warning")
  })

  it("run --build has the new image, the deployed variables and the data, and prints only the command's output", async () => {
    const shop = new Checkout()
    const version = (number: number) => {
      shop.write("Dockerfile", `FROM alpine\nENV SCHEMA=${number}`)
      return {
        ...server,
        image: `app:${number}`,
        build: ".",
        environment: { SETTING: number },
        volumes: ["data:/data"],
        deploy: onWorker,
      }
    }
    await withRow(shop, version(1))
    shop.save({ app: version(2) }, { volumes })
    const before = shop.objects()
    expect(await runs(shop, "compose run app env")).toMatch(/image app:1, but the file names app:2.*SCHEMA=1/s)

    shop.parts = { err: () => {} }
    for (const flag of ["--build", "--pull=missing"]) {
      const outcome = await shop.run("compose", "run", flag, "app", "sh", "-c", "echo $SCHEMA $SETTING; cat /data/row")
      expect(outcome).toEqual({ code: 0, text: "2 1\nprecious\n" })
    }
    expect(shop.objects()).toEqual(before)
  })

  it("run --pull has the file's image, but starts no second server on the volume", async () => {
    const shop = new Checkout({ workers: 0 })
    await withRow(shop, { volumes: ["data:/data"] })
    shop.save({ app: { ...server, image: "nginx:1.27", volumes: ["data:/data"] } }, { volumes })
    expect(await runs(shop, "compose restart")).toContain("but the file names nginx:1.27")
    expect(await runs(shop, "compose run --pull never app env", 1)).toContain("No such image")
    expect(await runs(shop, "compose run --pull often app env", 1)).toContain("invalid --pull")
    expect(await runs(shop, "compose run --pull always app env")).toContain("NGINX_VERSION=1.27")

    await runs(shop, "compose run --pull always --detach --name shop_twin app")
    shop.cluster.run("30s")
    expect(shop.started("twin")).toEqual([])
    expect(await runs(shop, "service ps --no-trunc shop_twin")).toContain("writes to")
  })
})

it("exec and logs take the names that compose would give, after their own", async () => {
  const shop = new Checkout()
  const named = {
    ...server,
    command: "sh -c 'echo $$WHO; sleep 1d'",
    environment: { WHO: "{{.Service.Name}}.{{.Task.Slot}}" },
  }
  shop.save({ db: { ...named, container_name: "store" }, "my-web": { ...named, deploy: { replicas: 2 } } })
  await shop.deploys()
  for (const [name, who] of Object.entries({
    store: "shop_db.1",
    "shop-my-web-2": "shop_my-web.2",
    "shop_my-web_1": "shop_my-web.1",
  })) {
    expect(await runs(shop, `exec ${name} env`)).toContain(`WHO=${who}`)
    expect(await runs(shop, `logs ${name}`)).toContain(`| ${who}`)
  }
  await runs(shop, "exec shop-db-2 env", 1)
  await runs(shop, "compose stop --yes db")
  expect(await runs(shop, "logs store")).toContain("| shop_db.1")

  await shop.deploys(0, "-p", "staging")
  for (const line of ["exec store env", "logs store"])
    expect(await runs(shop, line, 1)).toContain("one of shop_db, staging_db")
  await runs(shop, "service create --name store --env WHO=itself alpine sleep 1d")
  expect(await runs(shop, "exec store env")).toContain("WHO=itself")
})

it("a project from before the label of its container names shows no difference, and gets it without a restart", async () => {
  const shop = new Checkout({ workers: 0 })
  const script = { image: "alpine", command: "true" }
  const depends_on = { migrate: { condition: "service_completed_successfully" } }
  shop.save({
    app: { ...server, container_name: "store", depends_on },
    migrate: { ...script, container_name: "schema" },
    setup: { ...script, container_name: "once" },
  })
  await shop.deploys()
  for (const key of ["migrate", "app", "setup"])
    await runs(shop, `service update -d --label-rm drydock.container-name shop_${key}`)
  shop.cluster.run("1m")
  const starts = () => ["app", "migrate", "setup"].map((key) => shop.started(key).map(startOf))
  const before = starts()

  await runs(shop, "stack diff shop")
  await shop.deploys()
  expect(starts()).toEqual(before)
  await runs(shop, "exec store true")
})

describe("an app with uploads", () => {
  const labels = { "drydock.overlap": "true" }
  const app = (V: number, deploy: object = { labels }, more: object = {}) => ({
    ...server,
    environment: { V },
    healthcheck: { test: "true", interval: "10s" },
    volumes: ["data:/data"],
    deploy,
    ...more,
  })

  /** Returns what the deploy prints. */
  async function update(shop: Checkout, next: object, overlaps: boolean): Promise<string> {
    shop.save({ app: next }, { volumes })
    const text = await shop.deploys()
    shop.cluster.run("20s")
    const [old, fresh] = shop.started("app").slice(-2)
    expect(startOf(fresh) < endOf(old)).toBe(overlaps)
    expect(shop.shell("app", "cat /data/row")).toBe("precious")
    return text
  }

  it.each(["data:/data", "/data", "./site:/data", "/srv/data:/data"])(
    "in %s starts first only with the label that the plan names",
    async (mount) => {
      const shop = new Checkout()
      shop.write("site/logo", "logo")
      shop.track("site")
      const more = { volumes: [mount] }
      await withRow(shop, app(1, {}, more))
      const advice = /app \(\/data\): .*\n.*drydock\.overlap.*embedded database/
      expect(await update(shop, app(2, { labels: { "drydock.share": "true" } }, more), false)).toMatch(advice)
      expect(await update(shop, app(3, { labels }, more), true)).not.toMatch(/stops before|stop-first/)
    },
  )

  it("gives the old container its grace period, also in a rollback, and stops first once the label is gone", async () => {
    const shop = new Checkout()
    const more = { stop_signal: "SIGTERM", stop_grace_period: "18s" }
    await withRow(shop, app(1, { labels }, more))
    await update(shop, app(2, { labels }, more), true)
    await runs(shop, "stack rollback shop")
    shop.cluster.run("20s")
    const [first, second, third] = shop.started("app")
    // The health check takes 10 s, and sleep ignores the signal.
    expect(endOf(first) - startOf(second)).toBeGreaterThanOrEqual(28_000)
    // A version that has worked is checked at once.
    expect(endOf(second) - startOf(third)).toBeGreaterThanOrEqual(20_000)
    await update(shop, app(3, {}, more), false)
  })

  it("keeps its container through a release that fails", async () => {
    const shop = new Checkout()
    await withRow(shop, app(1))
    const [{ ID } = expect.unreachable()] = shop.cluster.running("shop_app")
    shop.save({ app: app(2, { labels }, { command: "false" }) }, { volumes })
    await shop.deploys(4)
    expect(shop.cluster.running("shop_app")).toMatchObject([{ ID }])
  })

  it("has its earlier project files again after a release that fails", async () => {
    const shop = new Checkout()
    shop.write("site/page", "good")
    shop.track("site")
    const more = { volumes: ["./site:/data"] }
    await withRow(shop, app(1, { labels }, more))
    shop.write("site/page", "broken")
    shop.save({ app: app(2, { labels }, { ...more, command: "false" }) })
    expect(await shop.deploys(4)).toContain("app (new files in a written folder)")
    expect(shop.shell("app", "cat /data/page /data/row")).toBe("goodprecious")
  })

  it("stops first if its port is taken, or its data has to move", async () => {
    const shop = new Checkout()
    const deploy = { labels, update_config: { order: "start-first" }, ...onWorker }
    const more = { ports: [{ target: 80, published: 8080, mode: "host" }] }
    await withRow(shop, app(1, deploy, more))
    await update(shop, app(2, deploy, more), false)
    await update(shop, app(3, { labels, placement: { constraints: ["node.role==manager"] } }), false)
  })

  it("takes its data along if its node is drained while both containers run", async () => {
    const shop = new Checkout({ workers: 2 })
    await withRow(shop, app(1, { labels, ...onWorker }))
    const home = shop.cluster.hostOf(shop.cluster.running("shop_app")[0] ?? expect.unreachable())
    shop.save({ app: app(2, { labels, ...onWorker }) }, { volumes })
    await shop.deploys(0, "--detach")
    shop.cluster.run("5s")
    const running = () => shop.started("app").filter(({ State }) => State.Status === "running")
    expect(running()).toHaveLength(2)
    await runs(shop, `node drain ${home}`)
    shop.cluster.run("1m")
    expect(running()).toHaveLength(1)
    expect(shop.shell("app", "echo $V $(cat /data/row)")).toBe("2 precious")
  })

  it("is refused as a database, or with a mistyped label", async () => {
    const shop = new Checkout({ workers: 0 })
    for (const [wrong, error] of [
      [app(1, { labels }, { image: "redis:alpine" }), "is a database"],
      [app(1, { labels }, { volumes: ["data:/var/lib/mysql"] }), "is a database"],
      [app(1, { labels: { "drydock.overlap": "yes" } }), "must be true or false"],
      [app(1, { labels: { "drydock.overlaps": "true" } }), "did you mean drydock.overlap?"],
      [app(1, {}, { labels }), "deploy.labels"],
    ] as const) {
      shop.save({ app: wrong }, { volumes })
      expect(await shop.deploys(1)).toContain(error)
    }
  })
})

describe("a single replica", () => {
  const port = { ports: ["127.0.0.1:8080:80"] }
  const socket = {
    volumes: ["/var/run/docker.sock:/var/run/docker.sock"],
    healthcheck: { test: "true", interval: "2s" },
  }
  const taskOf = ({ cluster }: Checkout) => cluster.running("shop_app")[0] ?? expect.unreachable()
  const hostOf = (shop: Checkout) => shop.cluster.hostOf(taskOf(shop)) ?? ""

  function release(shop: Checkout, keys: object, V: number, others: object = {}, exitCode = 0): Promise<string> {
    shop.save({ app: { ...server, environment: { V }, deploy: onWorker, ...keys }, ...others })
    return shop.deploys(exitCode)
  }

  function crash(shop: Checkout, tasks = [taskOf(shop)]): void {
    for (const task of tasks) {
      const fault = { kind: "exit", containerId: task.Status.ContainerStatus?.ContainerID ?? "", exitCode: 1 } as const
      shop.cluster.apply({ type: "engine", host: shop.cluster.hostOf(task) ?? "", request: { op: "fault", fault } })
    }
    shop.cluster.run("30s")
  }

  /** Its node is the busier one, so the scheduler alone would choose the other. */
  async function onBusyNode(keys: object, others: object = {}) {
    const shop = new Site()
    await release(shop, keys, 1, others)
    const first = hostOf(shop)
    await runs(shop, `service create -d --name load --replicas 3 --constraint node.hostname==${first} nginx`)
    return { shop, first }
  }

  it.each([
    ["port 8080 on 127.0.0.1", port],
    ["the host's network", { network_mode: "host" }],
    ["socket /var/run/docker.sock", socket],
  ])("with %s stays through an update, a rollback and a crash, and a drain names it", async (tie, keys) => {
    const { shop, first } = await onBusyNode(keys)
    await release(shop, keys, 2)
    expect(hostOf(shop)).toBe(first)
    await release(shop, { ...keys, command: "false" }, 3, {}, 4)
    expect(hostOf(shop)).toBe(first)
    crash(shop)
    expect(hostOf(shop)).toBe(first)
    expect(await runs(shop, `node drain --dry-run ${first}`)).toContain(`shop_app would use ${tie} of`)
    await runs(shop, "service rm load")
    expect(await runs(shop, `node drain ${first}`)).toContain(
      `shop_app will use ${tie} of ${hostOf(shop)} instead of ${first}`,
    )
  })

  it("without any of these goes to the emptier node", async () => {
    const { shop, first } = await onBusyNode({})
    crash(shop)
    expect(hostOf(shop)).not.toBe(first)
  })

  it("stays when its whole group is stopped and started", async () => {
    const { shop, first } = await onBusyNode(port, { admin: { ...server, ports: ["127.0.0.1:9090:80"] } })
    await runs(shop, "compose stop --yes")
    await runs(shop, "compose start")
    expect(hostOf(shop)).toBe(first)
    crash(shop, [taskOf(shop), ...shop.cluster.running("shop_admin")])
    expect(hostOf(shop)).toBe(first)
  })

  it("stops first rather than leave a node that has no capacity for two", async () => {
    const shop = new Checkout({ workers: 2 })
    const memory = Number(await runs(shop, "node inspect -f {{.Description.Resources.MemoryBytes}} worker1"))
    const keys = { ...socket, deploy: { resources: { reservations: { memory: `${memory * 0.75}` } } } }
    await release(shop, keys, 1)
    const first = hostOf(shop)
    expect(await release(shop, keys, 2)).toContain("app (no capacity for both)")
    expect(hostOf(shop)).toBe(first)
  })

  it("leaves after three failed starts, but not for crashes after long runs, and fails over", async () => {
    const shop = new Checkout({ workers: 2 })
    await release(shop, port, 1)
    const first = hostOf(shop)
    for (const life of ["3m", "3m", "3m", "1s", "1s"] as const) {
      shop.cluster.run(life)
      crash(shop)
      expect(hostOf(shop)).toBe(first)
    }
    crash(shop)
    expect(hostOf(shop)).not.toBe(first)

    shop.cluster.apply({ type: "crash", host: hostOf(shop) })
    shop.cluster.run("1m")
    expect(hostOf(shop)).toBe(first)
  })
})

it("a service is well as soon as it runs again after two reboots of its host", async () => {
  const shop = new Checkout({ workers: 0 })
  shop.save({ web: { ...sleeper, restart: "always" } })
  await shop.deploys()
  for (const after_ms of [80_000, 80_000]) {
    shop.cluster.run(after_ms)
    shop.cluster.act({ do: "crash", host: "manager1" })
    shop.cluster.act({ do: "start", host: "manager1" })
  }
  shop.cluster.run(20_000)
  expect((await shop.run("why", "shop")).text).toContain("1 of 1 services running")
})
