import { describe, expect, it } from "vitest"
import { file, folder } from "../../../../core/files/entry.ts"
import type { FolderFacts } from "../../../../core/model/data/folders.ts"
import { onWorker, Shop, server } from "../../../support/shop.ts"

/** Any mention of the folder, other than the note on what the simulation assumes. */
const problemWithFolder = /(?<!assumed to exist.*)\/srv\/a/

const pgData = "/var/lib/postgresql/data"
const local = (Inode: string, Birth = "1"): FolderFacts => ({ Inode, Birth, Storage: "local" })
const nfs = (Inode: string): FolderFacts => ({ Inode, Storage: "network" })

interface Setting {
  readonly path?: string
  /** Any other than Postgres's makes it a service like others. */
  readonly target?: string
  readonly isPinned?: boolean
  readonly hasVolume?: boolean
  readonly labels?: object
  readonly facts?: FolderFacts
}

/** The service "db" runs on 150 rows on worker1. */
async function site({ path = "/srv/a", target = pgData, isPinned, hasVolume, labels = {}, facts }: Setting = {}) {
  const shop = new Shop({ workers: 2 }, { servesMachines: true })
  const engine = (host: string) => shop.cluster.world.host(host)?.engine ?? expect.unreachable()
  const put = (host: string, rows?: string, given?: FolderFacts): void =>
    engine(host).putHostFolder(path, rows ? folder({}, new Map([["rows", file(rows)]])) : undefined, given)
  put("worker1", "150", facts)
  const volumes = [
    isPinned ? `${path}:${target}` : { type: "bind", source: path, target },
    ...(hasVolume ? ["/more"] : []),
  ]
  shop.save({ db: { ...server, volumes, deploy: { ...onWorker, labels } } })
  await shop.deploys()

  return {
    shop,
    engine,
    put,
    why: async () => (await shop.run("why")).text,
    /** After a while. */
    state(): string {
      shop.cluster.run("40s")
      const [host] = shop.hosts("db")
      return host ? `${shop.shell("db", `cat ${target}/rows`) || 0} on ${host}` : "waits"
    },
    kill(): void {
      const containerId = shop.started("db").at(-1)?.Id ?? ""
      shop.cluster.apply({ type: "engine", host: "worker1", request: { op: "kill", containerId, signal: "SIGKILL" } })
    },
  }
}

describe("a database whose node is drained", () => {
  it.each([
    ["a copy", local("1"), local("2"), "waits", "is a copy"],
    ["the root of another disk", local("2"), local("2", "9"), "waits", "is a copy"],
    ["a local copy of its share", nfs("1"), local("2"), "waits", "is a copy"],
    ["network storage", nfs("1"), nfs("2"), "100 on worker2", undefined],
    ["its folder over NFS", local("1"), nfs("1"), "100 on worker2", undefined],
    ["a clone of its disk", local("1"), local("1"), "waits", "is a copy"],
    ["files without facts", local("1"), {}, "100 on worker2", undefined],
  ])("does what the plan says if the other node has %s", async (_, facts, other, outcome, said) => {
    const { shop, put, state, why } = await site({ facts })
    put("worker2", "100", other)
    shop.cluster.run("10s")
    expect(/start +shop_db/.test(await shop.does("node drain --dry-run worker1"))).toBe(outcome !== "waits")
    await shop.does("node update --availability drain worker1")
    expect(state()).toBe(outcome)
    expect(/is a copy|moved or cloned/.exec(await why())?.[0]).toBe(said)
  })

  it.each([
    ["a joiner", "/srv/داده\u200cها"],
    ["a tab", "/srv/a\tb"],
    ["300 characters", "/long".repeat(60)],
  ])("waits on a path with %s, until the user accepts the copy", async (_, path) => {
    const { shop, put, state, why } = await site({ path })
    put("worker2", "100")
    await shop.does("node update --availability drain worker1")
    expect(state()).toBe("waits")
    await shop.does(`volume use ${path} worker2`)
    expect(state()).toBe("100 on worker2")
    expect(await why()).not.toContain("copy")
  })

  it("keeps its volume beside its folder, and starts when its node is active again", async () => {
    const { shop, put, state, why } = await site({ hasVolume: true })
    put("worker2", "100")
    await shop.does("node update --availability drain worker1")
    expect(state()).toBe("waits")
    expect(await why()).toContain("worker2: does not have the folder /srv/a of shop_db")
    await shop.does("node update --availability active worker1")
    expect(state()).toBe("150 on worker1")
  })

  it("takes its volume along once the user accepts another node's folder", async () => {
    const { shop, put, state, why } = await site({ hasVolume: true })
    shop.shell("db", "echo dump >/more/last")
    put("worker2", "100")
    await shop.does("node update --availability drain worker1")
    expect(state()).toBe("waits")
    await shop.does(/drydock (volume use \/srv\/a worker2)/.exec(await why())?.[1] ?? "")
    expect(state()).toBe("100 on worker2")
    expect(shop.shell("db", "cat /more/last")).toBe("dump")
  })

  it("takes its volume along to a node that sees its folder", async () => {
    const { shop, put, state } = await site({ hasVolume: true, facts: nfs("1") })
    put("worker2", "150", nfs("1"))
    await shop.does("node update --availability drain worker1")
    expect(state()).toBe("150 on worker2")
  })

  it("returns to its folder by the advice after the user has moved its volume on", async () => {
    const { shop, put, state, why } = await site({ hasVolume: true })
    put("worker2", "100")
    await shop.does("node update --availability drain worker1")
    await shop.does(`volume move --detach ${/shop_db\S+/.exec(await shop.does("volume ls --cluster"))?.[0]} worker2`)
    expect(state()).toBe("waits")
    await shop.does("node update --availability active worker1")
    await shop.does(/drydock (volume move [^']+)/.exec(await why())?.[1] ?? "")
    expect(state()).toBe("150 on worker1")
  })

  it.each([false, true])("takes the copy once its folder is per-node (with a volume: %s)", async (hasVolume) => {
    const { shop, put, state } = await site({ hasVolume })
    put("worker2", "100")
    await shop.does("node update --availability drain worker1")
    expect(state()).toBe("waits")
    await shop.does(`service update -d --label-add drydock.volume.${pgData}=per-node shop_db`)
    expect(state()).toBe("100 on worker2")
  })

  it("follows its disk when that is attached to another node", async () => {
    const { shop, put, state } = await site({ facts: local("1") })
    await shop.does("node update --availability drain worker1")
    expect(state()).toBe("waits")
    put("worker1")
    put("worker2", "150", local("1"))
    expect(state()).toBe("150 on worker2")
  })

  it("stays pinned even on network storage, and moves by the advice", async () => {
    const { shop, put, state, why } = await site({ isPinned: true, facts: nfs("1") })
    put("worker2", "150", nfs("1"))
    await shop.does("node update --availability drain worker1")
    expect(state()).toBe("waits")
    const [, move] =
      /compose stop'.*'drydock (volume move \S+)/.exec(await shop.does("service ps --no-trunc shop_db")) ?? []
    await shop.does("compose stop --yes")
    put("worker2", "150")
    expect(await shop.does(`${move} worker2`)).not.toMatch(/copying|verifying|Warning/)
    await shop.does("compose start")
    expect(state()).toBe("150 on worker2")
    expect(await why()).not.toMatch(problemWithFolder)
  })
})

it("the move of a folder that is being written needs a yes, also in a script", async () => {
  const { shop, put, state } = await site({ isPinned: true })
  put("worker2", "100")
  const move = `volume move ${(await shop.does("volume ls --cluster -q")).trim()} worker2`
  shop.input = { text: "n\n", isTerminal: true }
  expect(await shop.does(move, 1)).toContain("Nothing was changed")
  expect(state()).toBe("150 on worker1")
  shop.input = undefined
  expect(await shop.does(move, 1)).toContain("still in use by shop_db")
  expect(state()).toBe("150 on worker1")
  shop.parts = { stdin: async () => Buffer.from("y\n") }
  await shop.does(move)
  expect(state()).toBe("100 on worker2")
})

it("a folder's services do not move to a node on which it is empty, except by the advice", async () => {
  const { shop, state } = await site({ isPinned: true })
  const anchor = (await shop.does("volume ls --cluster -q")).trim()
  await shop.does("compose stop --yes")

  const text = await shop.does(`volume move ${anchor} worker2`, 1)

  expect(text).toMatch(/has files on worker1, and is (empty|missing) on worker2/)
  expect(await shop.does("volume ls --cluster --format {{.Home}}")).toBe("worker1\n")
  await shop.does(`${/volume use [^']*/.exec(text)?.[0]} --force`)
  await shop.does("compose start")
  expect(state()).toMatch(/ on worker2$/)
})

it("a detached move fails too if the folder is empty on its target, and starts once that is copied", async () => {
  const { shop, put, state } = await site({ isPinned: true })
  const move = `volume move --detach ${(await shop.does("volume ls --cluster -q")).trim()} worker2`
  await shop.does("compose stop --yes")

  expect(await shop.does(move, 1)).toMatch(/has files on worker1, and is (empty|missing) on worker2/)

  put("worker2", "150")
  await shop.does(move)
  shop.cluster.run("40s")
  await shop.does("compose start")
  expect(state()).toBe("150 on worker2")
})

it("a pinned database whose node was removed starts on a restored folder by the advice", async () => {
  const { shop, put, state, why } = await site({ isPinned: true })
  shop.lose("worker1")
  await shop.does("node rm -f worker1")
  put("worker2", "140")
  expect(state()).toBe("waits")
  await shop.does(`${/volume use .*/.exec(await why())?.[0]} --force`)
  expect(state()).toBe("140 on worker2")
})

it("a stopped database takes the copy that the user names", async () => {
  const { shop, put, state } = await site()
  await shop.does("compose stop --yes")
  put("worker2", "150")
  await shop.does("volume use /srv/a worker2")
  await shop.does("compose start")
  expect(state()).toBe("150 on worker2")
})

it.each([false, true])(
  "accepting another project's folder leaves a stopped database alone (pinned: %s)",
  async (isPinned) => {
    const { shop, put, state } = await site({ isPinned })
    await shop.does("compose stop --yes")
    put("worker2", "100")
    for (const host of ["worker1", "worker2"]) {
      const deploy = { placement: { constraints: [`node.hostname==${host}`] } }
      shop.save({ db: { ...server, volumes: ["/srv/a:/a:ro"], deploy } })
      await shop.does("deploy -p other")
    }
    await shop.does("volume use /srv/a worker2")
    expect(await shop.does("volume use /srv/a worker2", 1)).toContain("on several nodes")
    await shop.does("compose start")
    expect(state()).toBe("150 on worker1")
  },
)

describe.each([false, true])("a database whose folder is gone (pinned: %s)", (isPinned) => {
  it("waits beside an old copy, creates nothing, and starts when a restore has ended", async () => {
    const { shop, engine, put, kill, state, why } = await site({ isPinned })
    put("worker2", "100")
    kill()
    put("worker1")
    expect(state()).toBe("waits")
    expect(await why()).toContain("the folder had files")
    expect(engine("worker1").hostEntry("/srv/a")).toBeUndefined()
    for (let size = 1; size < 15; size++) {
      put("worker1", "1".repeat(size), local("restored"))
      shop.cluster.run("2s")
    }
    expect(shop.hosts("db")).toEqual([])
    put("worker1", "140", local("restored"))
    expect(state()).toBe("140 on worker1")
    expect(await why()).not.toMatch(problemWithFolder)
  })

  it("waits also if that happens after its node has answered, until the user accepts it", async () => {
    const { shop, put, kill, state } = await site({ isPinned })
    kill()
    shop.cluster.runUntil(() => shop.cluster.tasks("shop_db").some(({ Status }) => Status.State === "assigned"))
    put("worker1")
    expect(state()).toBe("waits")
    await shop.does("volume use /srv/a worker1")
    expect(state()).toBe("0 on worker1")
  })

  it.each([
    ["compose down --yes", "deploy"],
    ["compose stop --yes", "compose start"],
    ["compose stop --yes", "deploy"],
    ["service scale shop_db=0", "service scale shop_db=1"],
  ])("starts empty after %s, and %s says so once", async (stop, start) => {
    const { shop, put, state } = await site({ isPinned })
    put("worker2", "100")
    shop.cluster.run("10s")
    await shop.does(stop)
    shop.cluster.run("20s")
    put("worker1")
    expect(await shop.does(start)).toContain("/srv/a on worker1 had files before it was stopped")
    expect(state()).toBe("0 on worker1")
    expect(await shop.deploys()).not.toContain("empty folder")
  })
})

it.each([
  ["a per-node folder", { labels: { [`drydock.volume.${pgData}`]: "per-node" } }, false],
  ["a tmpfs", { facts: { Inode: "1", Storage: "memory" } }, false],
  ["a node that reports no facts", { facts: {} }, false],
  ["no database", { target: "/data" }, true],
] as const)("a restart on an emptied folder does not wait: %s", async (_, setting, warns) => {
  const { put, kill, state, why } = await site(setting)
  kill()
  put("worker1")
  expect(state()).toBe("0 on worker1")
  expect((await why()).includes("had files before")).toBe(warns)
})

it("another service waits beside a copy until the user chooses it", async () => {
  const { shop, put, state, why } = await site({ target: "/data" })
  put("worker2", "100")
  await shop.does("node update --availability drain worker1")
  expect(state()).toBe("waits")
  await shop.does("volume use /srv/a worker2")
  expect(state()).toBe("100 on worker2")
  expect(await why()).not.toMatch(problemWithFolder)
})

it("another service starts on a copy that its constraint names, and the deploy and why say so", async () => {
  const { shop, put, state, why } = await site({ target: "/data" })
  put("worker2", "100")
  const volumes = [{ type: "bind", source: "/srv/a", target: "/data" }]
  shop.save({ db: { ...server, volumes, deploy: { placement: { constraints: ["node.hostname==worker2"] } } } })
  for (const text of [await shop.deploys(), await why()]) expect(text).toContain("a copy that may be outdated")
  expect(state()).toBe("100 on worker2")
  await shop.does("volume use /srv/a worker2")
  expect(await why()).not.toMatch(problemWithFolder)
})

it("the cluster's list of volumes has a folder without an anchor, unless only volumes are asked for", async () => {
  const { shop } = await site()
  expect(await shop.does("volume ls --cluster")).toMatch(/^\/srv\/a +worker1 +shop_db/m)
  expect(await shop.does("volume ls --cluster --format {{.HostFolder}}={{.Mounts}}")).toMatch(
    /^\/srv\/a=shop db:\/\S+\n$/,
  )
  expect(await shop.does("volume ls --cluster -q")).toBe("")
})
