import { describe, expect, it } from "vitest"
import { Shop, server } from "../../../support/shop.ts"

const app = { ...server, volumes: ["/srv/a:/data"] }
const backup = {
  image: app.image,
  volumes: app.volumes,
  command: "true",
  triggers: { schedule: [{ cron: "0 3 * * *" }] },
}
const split = "app: its replicas spread over the nodes, and each node has its own /srv/a"
const staying = /app.*: stays on its first node|app stays on one node|app with \/srv\/a/

const replicated = (volumes: ReadonlyArray<string> = [], deploy: object = {}) => ({
  ...app,
  volumes: [...app.volumes, ...volumes],
  deploy: { replicas: 3, ...deploy },
})

const spread = { placement: { max_replicas_per_node: 1 } }

const constraintIn = (text: string) => ({
  constraints: [/add the constraint (node\.hostname==\w+)/.exec(text)?.[1] ?? expect.unreachable(text)],
})

describe("several replicas that write to an absolute path", () => {
  it("see the same files, on one node", async () => {
    const shop = new Shop({ workers: 2 }, { servesMachines: true })
    shop.save({ app: replicated() })
    expect(await shop.deploys()).not.toContain(split)
    shop.each("app", "echo $SLOT >>/data/file")
    expect(shop.each("app", "cat /data/file")).toEqual(["1 2 3", "1 2 3", "1 2 3"])
  })

  it.each([
    ["alone", {}],
    ["with a nightly job", { jobs: { backup } }],
  ])("get a folder on each node if they must spread, and each deploy says so: %s", async (_, others) => {
    const shop = new Shop({ workers: 2 }, { servesMachines: true })
    shop.save({ app: replicated([], spread) }, others)
    for (const text of [await shop.deploys(), await shop.deploys()]) {
      expect(text).toContain(split)
      expect(text).not.toMatch(staying)
    }
    shop.each("app", "echo $SLOT >>/data/file")
    expect(shop.each("app", "cat /data/file")).toEqual(["1", "2", "3"])
  })

  it.each([
    ["the constraint", { placement: { constraints: ["node.hostname==worker1"] } }, 1],
    ["the label", { labels: { "drydock.volume./data": "per-node" } }, 3],
  ])("get no warning with %s that it names", async (_, deploy, nodes) => {
    const shop = new Shop({ workers: 2 }, { servesMachines: true })
    shop.save({ app: { ...app, deploy: { replicas: 3, ...deploy } } })
    expect(await shop.deploys()).not.toContain(split)
    expect(shop.hosts("app")).toHaveLength(nodes)
  })

  it("share the files with a job and a reader after the advice", async () => {
    const shop = new Shop({ workers: 2 }, { servesMachines: true })
    const reader = { ...server, volumes: ["/srv/a:/data:ro"] }
    const job = { ...backup, command: "cat /data/file" }
    shop.save(
      { app: replicated([], spread), reader: { ...reader, deploy: { replicas: 2 } } },
      { jobs: { backup: job } },
    )
    expect(await shop.deploys()).toContain(
      "node.hostname==NAME to app, reader, and the label drydock.together.files=true to app, backup",
    )

    const labels = ["drydock.together.files=true"]
    const placement = { constraints: ["node.hostname==worker2"] }
    shop.save(
      { app: replicated([], { labels, placement }), reader: { ...reader, deploy: { replicas: 2, placement } } },
      { jobs: { backup: { ...job, labels } } },
    )
    expect(await shop.deploys()).not.toContain("its replicas spread")
    shop.shell("app", "echo shared >/data/file")
    expect(shop.each("reader", "cat /data/file")).toEqual(["shared", "shared"])
    expect(await shop.does("compose run backup")).toContain("shared")
  })

  const together = { labels: { "drydock.together.site": "true" } }
  it.each([
    ["the cluster has no other", 0, { app: replicated() }],
    [
      "no other meets their constraint",
      2,
      { app: replicated([], { placement: { constraints: ["node.role==manager"] } }) },
    ],
    ["they are in a group", 2, { app: replicated([], together), db: { ...server, deploy: together } }],
    [
      "they read another service's volume",
      2,
      { app: replicated(["files:/files:ro"]), writer: { ...server, volumes: ["files:/files"] } },
    ],
  ])("get no warning if they run on one node because %s", async (_, workers, services) => {
    const shop = new Shop({ workers }, { servesMachines: true })
    shop.save(services, { volumes: { files: {} } })
    for (const text of [await shop.deploys(), await shop.deploys()]) expect(text).not.toContain(split)
    shop.each("app", "echo $SLOT >>/data/file")
    expect(shop.each("app", "cat /data/file")).toEqual(["1 2 3", "1 2 3", "1 2 3"])
  })

  it.each([
    ["service scale", (shop: Shop) => shop.does("service scale -d shop_app=3")],
    ["why", (shop: Shop) => shop.does("service scale -d shop_app=3").then(() => whyOf(shop))],
    ["a deploy", (shop: Shop) => deployReplicas(shop, {}, 1)],
  ])("share the files of a pinned replica after the advice of %s", async (_, ask) => {
    const shop = new Shop({ workers: 2 }, { servesMachines: true })
    shop.save({ app })
    expect(await shop.deploys()).toMatch(staying)
    shop.shell("app", "echo kept >/data/file")

    const advice = await ask(shop)
    expect(advice).toContain("/srv/a")
    expect(advice).not.toMatch(/per-node|Task\.Slot/)
    await deployReplicas(shop, { placement: constraintIn(advice) }, 0)
    expect(shop.each("app", "cat /data/file")).toEqual(["kept", "kept", "kept"])
  })
})

it("replicas that only read an absolute path stay with the service that writes to it", async () => {
  const shop = new Shop({ workers: 2 }, { servesMachines: true })
  shop.save({ app: { ...server, volumes: ["/srv/a:/data:ro"], deploy: { replicas: 3 } }, writer: app })
  const text = await shop.deploys()
  expect(text).toMatch(staying)
  expect(text).not.toContain(split)
  expect(shop.hosts("app")).toEqual(shop.hosts("writer"))
})

it("replicas that only read an absolute path spread if its writer has no replica, and the deploy says so", async () => {
  const shop = new Shop({ workers: 2 }, { servesMachines: true })
  const writer = { ...app, deploy: { replicas: 0 } }
  shop.save({ app: { ...server, volumes: ["/srv/a:/data:ro"], deploy: { replicas: 3 } }, writer })
  const text = await shop.deploys()
  expect(shop.hosts("app")).toHaveLength(3)
  expect(text).toContain(split)
  expect(text).not.toMatch(staying)
})

async function whyOf(shop: Shop): Promise<string> {
  shop.cluster.run("20s")
  return (await shop.run("why")).text
}

function deployReplicas(shop: Shop, deploy: object, exitCode: number): Promise<string> {
  shop.save({ app: { ...app, deploy: { replicas: 3, ...deploy } } })
  return shop.deploys(exitCode)
}
