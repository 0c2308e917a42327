// The advice of deploys and drains that names a setting. Each trial applies the setting, and then reads the containers.

import { describe, expect, it } from "vitest"
import { onWorker, Shop, server } from "../../support/shop.ts"

type Services = Readonly<Record<string, object>>

interface Trial {
  /** The command that deploys. By default, that is `drydock deploy`. */
  readonly deploy?: string
  /** A release that has run before. */
  readonly before?: Services
  /** The release that gets the advice. */
  readonly advised: Services
  /** The command that prints the advice, if that is not the deploy. */
  readonly asks?: (shop: Shop) => Promise<string>
  readonly followed: Services
  /** Checks that the advice has kept its promise. */
  readonly holds: (shop: Shop) => unknown
  /** Whether following the advice lets a container start without the data. Its line must then say so. */
  readonly losesData?: boolean
}

const stackDeploy = "stack deploy --compat spec -c compose.yaml shop"
const app = (volume: string | undefined, deploy: object = {}, more: object = {}) => ({
  ...server,
  ...(volume && { volumes: [volume] }),
  deploy: { ...onWorker, ...deploy },
  ...more,
})
const labelled = (labels: object, deploy: object = {}) => ({ labels, ...deploy })
const perNode = labelled({ "drydock.volume": "per-node" })
const onHost = (host: string) => ({ placement: { constraints: [`node.hostname==${host}`] } })
const apart = { replicas: 2, placement: { ...onWorker.placement, max_replicas_per_node: 1 } }
const named = "data:/data"
const folder = "/srv/a:/data"
const pgdata = "/var/lib/postgresql/data"
const postgres = { image: "postgres:17", command: "postgres", environment: { POSTGRES_PASSWORD: "example" } }
const db = (deploy: object = {}, source = "data") => app(`${source}:${pgdata}`, deploy, postgres)
const shipper = (mount: string) => app(mount, { mode: "global" }, { command: "sleep 2d" })

const marks = (shop: Shop) => shop.each("app", "cat /data/mark")
const mark = (shop: Shop) => shop.each("app", "echo kept >/data/mark")

function failsOver(shop: Shop): void {
  const [home] = shop.hosts("app")
  shop.lose(home)
  expect(shop.hosts("app")).toEqual([home === "worker1" ? "worker2" : "worker1"])
}

async function movesWithItsData(shop: Shop): Promise<void> {
  mark(shop)
  await shop.does(`node drain ${shop.hosts("app")[0]}`)
  expect(marks(shop)).toEqual(["kept"])
}

function sharesItsFiles(shop: Shop): void {
  shop.each("app", "[ $SLOT != 1 ] || echo kept >/data/mark")
  expect(marks(shop)).toEqual(["kept", "kept"])
}

const spreads = (shop: Shop) => expect(shop.hosts("app")).toHaveLength(2)

/** The trials, by words of the advice. */
const trials: Readonly<Record<string, Trial>> = {
  'add "drydock.volume: per-node" to its deploy.labels': {
    advised: { app: app(named) },
    followed: { app: app(named, perNode) },
    holds: failsOver,
    losesData: true,
  },
  "add the label drydock.volume=per-node under deploy.labels": {
    deploy: stackDeploy,
    advised: { app: app(named) },
    followed: { app: app(named, perNode) },
    holds: failsOver,
    losesData: true,
  },
  "add the constraint node.hostname==NAME before its first start": {
    advised: { app: app(folder) },
    asks: (shop) => shop.does("deploy --dry-run"),
    followed: { app: app(folder, onHost("worker2")) },
    holds: (shop) => expect(shop.hosts("app")).toEqual(["worker2"]),
  },
  "To let it start with an empty folder on another node, set drydock.volume=per-node": {
    advised: { app: app(folder, { replicas: 2 }) },
    followed: { app: app(folder, { ...perNode, replicas: 2 }) },
    holds: spreads,
    losesData: true,
  },
  "To share the files, remove max_replicas_per_node": {
    advised: { app: app(folder, apart) },
    asks: (shop) => shop.does("deploy --dry-run"),
    followed: { app: app(folder, { replicas: 2, ...onHost("worker1") }) },
    holds: sharesItsFiles,
  },
  "If copies will do, or the nodes share the folder, add the label": {
    advised: { app: app(folder, apart) },
    followed: { app: app(folder, labelled({ "drydock.volume./data": "per-node" }, apart)) },
    holds: spreads,
  },
  "which starts empty, give shop_logs the label drydock.volume=per-node": {
    before: { app: app(named) },
    advised: { app: app(named), logs: shipper(named) },
    followed: { app: app(named), logs: app(named, { ...perNode, mode: "global" }, { command: "sleep 2d" }) },
    holds: (shop) => expect(shop.hosts("logs")).toHaveLength(2),
    losesData: true,
  },
  "on another or an empty copy instead of waiting, set drydock.volume=per-node": {
    deploy: stackDeploy,
    before: { app: app(named) },
    advised: { app: app(named, { replicas: 2 }) },
    followed: { app: app(named, { ...perNode, replicas: 2 }) },
    holds(shop) {
      shop.lose(shop.hosts("app")[0])
      expect(shop.tasks("app")).toHaveLength(2)
    },
    losesData: true,
  },
  "To let the service start empty on another node, set drydock.volume=per-node": {
    deploy: stackDeploy,
    before: { app: app(named, labelled({ "drydock.volume": "stay" })) },
    advised: { app: app(named) },
    followed: { app: app(named, perNode) },
    holds: failsOver,
    losesData: true,
  },
  "Mount it read-only": {
    deploy: stackDeploy,
    before: { app: app(named) },
    advised: { app: app(named), logs: shipper(named) },
    followed: { app: app(named), logs: shipper(`${named}:ro`) },
    holds: movesWithItsData,
  },
  "give it the label drydock.volume=per-node instead": {
    deploy: stackDeploy,
    before: { app: app(named) },
    advised: { app: app(named), logs: shipper(named) },
    followed: { app: app(named, perNode), logs: shipper(named) },
    holds: failsOver,
    losesData: true,
  },
  "give shop_app the label drydock.volume=follow": {
    deploy: stackDeploy,
    advised: { app: app(named) },
    async asks(shop) {
      await shop.does("volume default per-node")
      await shop.does(stackDeploy)
      return shop.does(`node drain ${shop.hosts("app")[0]}`, 1)
    },
    followed: { app: app(named, labelled({ "drydock.volume": "follow" })) },
    holds: movesWithItsData,
  },
  "set the label drydock.overlap=true, which can destroy an embedded database": {
    before: { app: app(named, {}, { healthcheck: { test: "true", interval: "1s" } }) },
    advised: { app: app(named, {}, { healthcheck: { test: "true", interval: "2s" } }) },
    followed: {
      app: app(named, labelled({ "drydock.overlap": "true" }), { healthcheck: { test: "true", interval: "3s" } }),
    },
    async holds(shop) {
      mark(shop)
      await shop.does("service update --detach --force shop_app")
      for (let step = 0; step < 200; step++) {
        shop.cluster.run(100)
        expect(shop.tasks("app")).not.toEqual([])
      }
      expect(marks(shop)).toEqual(["kept"])
    },
  },
  "let its constraints allow worker2, or mount another volume, which starts empty": {
    deploy: stackDeploy,
    before: { app: app(named, onHost("worker1")) },
    advised: { app: app(named, onHost("worker2")) },
    async asks(shop) {
      await shop.does(stackDeploy)
      shop.settle()
      save(shop, { app: app(named, onHost("worker2")), db: db(onHost("worker1")) })
      const output = await shop.does(stackDeploy, 5)
      expect(output).not.toContain("free capacity")
      return output.replaceAll("; ", "\n")
    },
    followed: { app: app(named, onHost("worker2")), db: db() },
    holds: (shop) => expect(shop.hosts("db")).toEqual(["worker2"]),
  },
  "If it should always run, write restart: always": {
    advised: { app: app(undefined, {}, { restart: undefined, command: "sleep 30" }) },
    followed: { app: app(undefined, {}, { command: "sleep 30" }) },
    holds(shop) {
      const [first] = shop.tasks("app")
      shop.cluster.runUntil(() => shop.tasks("app").some(({ ID }) => ID !== first?.ID))
    },
  },
}

const save = (shop: Shop, services: Services): void => shop.save(services, { volumes: { data: {} } })

it.each(Object.entries(trials))(
  "the advice %j fits in a line, names what it loses, and works",
  async (words, trial) => {
    const { deploy = "deploy", before, advised, asks = (shop) => shop.does(deploy), followed } = trial
    const shop = new Shop({ workers: 2 })
    if (before) {
      save(shop, before)
      await shop.does(deploy)
    }
    save(shop, advised)
    const output = await asks(shop)
    const line = output.split("\n").find((one) => one.includes(words)) ?? expect.unreachable(output)
    expect(line.length, line).toBeLessThanOrEqual(120)
    if (trial.losesData) expect(line).toContain("empty")

    save(shop, followed)
    expect(await shop.does(deploy)).not.toContain(words)
    shop.settle()
    await trial.holds(shop)
  },
)

const follows = labelled({ "drydock.volume": "follow" })

/** Each step is a release or a command. */
const databaseStories: Readonly<Record<string, ReadonlyArray<Services | string>>> = {
  "is new": [{ db: db() }],
  "shares its volume with a global service": [{ db: db() }, { db: db(), logs: shipper("data:/logs") }],
  "is scaled up": [{ db: db() }, "service scale --detach shop_db=2"],
  "has a label and is scaled up": [{ db: db(follows) }, "service scale --detach shop_db=2"],
  "has a host folder and is scaled up": [{ db: db({}, "/srv/db") }, "service scale --detach shop_db=2"],
  "has lost its label": [{ db: db(follows) }, { db: db() }],
  "has an unnamed volume": [{ db: { ...db(), volumes: [pgdata] } }],
  "has a folder of the project": [{ db: db({}, "./db") }],
  "cannot run beside the other user of its folder": [
    { db: db(onHost("worker1"), "./db") },
    { db: db(onHost("worker1"), "./db"), app: app("./db:/data", onHost("worker2")) },
  ],
  "cannot run beside the owner of its volume": [
    { app: app(named, onHost("worker1")) },
    { app: app(named, onHost("worker1")), db: db(onHost("worker2")) },
  ],
  "is moved away from the other user of its volume": [
    { app: app(named, onHost("worker1")) },
    { app: app(named, onHost("worker1")), db: db(onHost("worker1")) },
    { app: app(named, onHost("worker1")), db: db(onHost("worker2")) },
  ],
  "is pinned to the copy that a move has left": [
    { app: app(named, onHost("worker1")) },
    { app: app(named, onHost("worker2")) },
    { app: app(named, onHost("worker2")), db: db(onHost("worker1")) },
  ],
}

describe.each(["deploy", stackDeploy])("after %s", (deploy) => {
  it.each(Object.entries(databaseStories))(
    "a database that %s is offered neither per-node nor shared files",
    async (_, steps) => {
      const shop = new Shop({ workers: 2 })
      const said: Array<string> = []
      for (const step of steps) {
        if (typeof step !== "string") save(shop, step)
        const command = typeof step === "string" ? step : `${deploy} --detach`
        const { text } = await shop.run(...command.split(" "))
        if (typeof step === "string" || "db" in step) said.push(text)
        shop.cluster.run("1m")
      }
      for (const command of ["service ps --no-trunc shop_db", "why shop_db"])
        said.push((await shop.run(...command.split(" "))).text)
      const offers = said.flatMap((text) => text.split("\n")).filter((line) => /per-node|can share/.test(line))
      expect(offers.filter((line) => !line.includes("give shop_logs the label"))).toEqual([])
    },
  )
})

it("a successful deploy ends with its verdict and its addresses", async () => {
  const shop = new Shop({ workers: 2 })
  save(shop, { app: app(named, {}, { ports: ["8080:80"] }) })
  expect(await shop.does("deploy")).toMatch(
    /stays on one node.*\nstack shop: converged \(1 of 1 services converged\)\napp: http:\S+:8080\n$/s,
  )
})

it("a secret whose variable has become empty is refused with that cause", async () => {
  const shop = new Shop()
  shop.save({ app: { ...server, secrets: ["token"] } }, { secrets: { token: { environment: "TOKEN" } } })
  shop.write(".env", "TOKEN=made-up\n")
  await shop.does("deploy")
  shop.write(".env", "TOKEN=\n")
  const output = await shop.does("deploy", 1)
  expect(output).toContain("its variable or its file is empty")
  expect(output).not.toMatch(/--rotate|only updates to Labels/)
})
