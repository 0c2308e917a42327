import { describe, expect, it } from "vitest"
import { file, folder } from "../../../../core/files/entry.ts"
import type { ContainerSpec } from "../../../../core/model/container-spec.ts"
import type { FolderFacts } from "../../../../core/model/data/folders.ts"
import { shareOf } from "../../../../core/model/data/network-data.ts"
import { holdersOf, noteServedData } from "../../../../scheduler/folders/network-storage.ts"
import type { EngineRequest } from "../../../../sim/docker/engine/engine-request.ts"
import { onWorker, Shop } from "../../../support/shop.ts"

const target = "/var/lib/postgresql/data"
const workers = ["worker1", "worker2", "worker3"]
const nfs = (Inode = "7"): FolderFacts => ({ Inode, Storage: "network" })
const options = { type: "nfs", o: "addr=192.0.2.9,rw", device: ":/export/db" }

interface Form {
  /** What `volume use` calls it. */
  readonly data: string
  readonly mount: unknown
  readonly volumes?: object
  readonly prepare?: (shop: Shop) => void
}

function putFolder(shop: Shop, host: string, facts: FolderFacts): void {
  const files = folder({}, new Map([["PG_VERSION", file("16")]]))
  shop.cluster.world.host(host)?.engine.putHostFolder("/mnt/db", files, facts)
}

function createVolumes(shop: Shop): void {
  for (const host of workers) {
    const volume = { Name: "nas", Driver: "local", Mountpoint: "", CreatedAt: "", Labels: {}, Options: options }
    shop.cluster.world.host(host)?.engine.putVolume({ ...volume, Scope: "local" }, folder())
  }
}

const forms = {
  "a folder on NFS": {
    data: "/mnt/db",
    mount: { type: "bind", source: "/mnt/db", target },
    prepare: (shop) => workers.map((host) => putFolder(shop, host, nfs())),
  },
  "an NFS volume": { data: "shop_data", mount: `data:${target}`, volumes: { data: { driver_opts: options } } },
  "an external NFS volume": {
    data: "nas",
    mount: `nas:${target}`,
    volumes: { nas: { external: true } },
    prepare: createVolumes,
  },
} satisfies Record<string, Form>

/** Deploys a Postgres on a worker, and counts its servers on all hosts at every step. */
async function site({ mount, volumes, prepare }: Form, deploy: object = {}, image = "postgres:16") {
  const shop = new Shop({ workers: 3 }, { servesMachines: true })
  const { cluster } = shop
  prepare?.(shop)
  const db = { image, environment: { POSTGRES_PASSWORD: "x" }, volumes: [mount], restart: "always" }
  const save = (services: object): void => shop.save(services, { volumes })

  const servers = (): ReadonlyArray<string> =>
    cluster.world.hosts.flatMap(({ name, engine }) =>
      engine.containers().flatMap(({ State, Request: { spec } }) => {
        const { Image = "", Args = [] } = spec.ContainerSpec ?? {}
        return State.Status === "running" && Image.startsWith("postgres") && Args.length === 0 ? name : []
      }),
    )
  let most = 0
  cluster.world.listen(() => {
    most = Math.max(most, servers().length)
  })

  save({ db: { ...db, deploy: { ...onWorker, ...deploy } } })
  await shop.deploys()
  const [home = ""] = servers()
  return {
    shop,
    db,
    save,
    home,
    other: workers.findLast((host) => host !== home) ?? "",
    most: () => most,
    /** After a while. */
    servers(): ReadonlyArray<string> {
      cluster.run("2m")
      return servers()
    },
    /** Only its daemon stops. */
    silence(): void {
      cluster.apply({ type: "freeze", host: home })
      cluster.run("1m")
    },
  }
}

/** `docker run` of a Postgres on the share, under a volume's name of its own. */
function runOld(shop: Shop, host: string, { data }: Form, more: ContainerSpec = {}) {
  const volume = {
    Type: "volume",
    Source: "former",
    VolumeOptions: { DriverConfig: { Name: "local", Options: options } },
  }
  const Mounts = [{ ...(data.startsWith("/") ? { Type: "bind", Source: data } : volume), Target: target }]
  const ContainerSpec = { Image: "postgres:16", Env: ["POSTGRES_PASSWORD=x"], Mounts, ...more }
  const containerId = "c".repeat(64)
  const settings = { Config: {}, HostConfig: {}, RestartPolicy: { Name: "always" } }
  function tell(request: EngineRequest): void {
    shop.cluster.apply({ type: "engine", host, request })
    shop.cluster.run("5s")
  }
  tell({ op: "pull", image: ContainerSpec.Image })
  tell({ op: "create", containerId, container: { name: "old", labels: {}, spec: { ContainerSpec } }, settings })
  tell({ op: "start", containerId })
  return { stop: () => tell({ op: "stop", containerId, grace_ms: 1000 }) }
}

describe.each(Object.entries(forms))("a database on %s", (_, form: Form) => {
  it("waits for a standalone server on another node, also while that node is silent", async () => {
    const { shop, other, servers, most } = await site(form, { placement: { constraints: ["node.hostname==worker1"] } })
    await shop.does("service scale shop_db=0")
    const old = runOld(shop, other, form)
    await shop.does("service scale -d shop_db=1")
    expect(servers()).toEqual([other])
    expect((await shop.run("why")).text.replace(/\s+/g, " ")).toContain(
      `on ${other}: the database in the container old runs on it; stop it with 'docker update --restart=no old &&`,
    )

    shop.cluster.apply({ type: "freeze", host: other })
    expect(servers()).toEqual([other])
    shop.cluster.apply({ type: "thaw", host: other })
    old.stop()
    expect([servers(), most()]).toEqual([["worker1"], 1])
  })

  it("says how to end the wait for a standalone server whose node is lost", async () => {
    const { shop, other, servers } = await site(form, { placement: { constraints: ["node.hostname==worker1"] } })
    await shop.does("service scale shop_db=0")
    runOld(shop, other, form)
    await shop.does("service scale -d shop_db=1")
    expect(servers()).toEqual([other])
    shop.lose(other)
    expect((await shop.run("why")).text.replace(/\s+/g, " ")).toContain(
      `the container old may still run there. Power that host off first, and then run 'drydock node rm ${other}'`,
    )
    await shop.does(`node rm ${other}`)
    expect(servers()).toEqual(["worker1"])
  })

  it("whose tag names no version has one server on its mounted home", async () => {
    const home = "/var/lib/postgresql"
    const mount = JSON.parse(JSON.stringify(form.mount).replace(target, home))
    const { shop, db, servers, most } = await site({ ...form, mount }, {}, "postgres:alpine")
    const environment = { POSTGRES_PASSWORD: "x", PGDATA: `${home}/18/docker` }
    shop.save({ db: { ...db, image: "postgres:18", environment, deploy: onWorker } }, { volumes: form.volumes })
    await shop.deploys(0, "-p", "copy", "--detach")
    expect([servers().length, most()]).toEqual([1, 1])

    // 0.12.0 has stored a directory that it guessed from the tag.
    const { world } = shop.cluster
    const tx = world.bestStore()?.begin(world.now) ?? expect.unreachable()
    const [holder = expect.unreachable()] = holdersOf(tx)
    const { MayBeBelow: _, Directory, ...rest } = holder.Serves
    const stored = { ...holder, Serves: { ...rest, Directory: `${Directory}/latest/docker` } }
    tx.update("tasks", stored)
    noteServedData(tx, stored)
    expect(tx.get("tasks", holder.ID)?.Serves).toEqual({ ...holder.Serves, MayBeBelow: true })
  })

  it("restarts beside an unknown program on any node, which holds only another database's first start", async () => {
    const { shop, db, save, home, other, servers } = await site(form)
    const Args = ["sh", "-c", "while true; do /opt/report; sleep 60; done"]
    for (const host of [home, other]) runOld(shop, host, form, { Image: "alpine", Args })
    await shop.does("service update --force shop_db")
    expect([servers().length, shop.started("db").length]).toEqual([1, 2])

    save({ renamed: db })
    await shop.deploys(0, "--prune", "--detach")
    expect(servers()).toEqual([])
  })

  it("tells a job with a server to stop and start its database", async () => {
    const { shop, db, save, servers } = await site(form)
    const upgrade = { ...db, command: "pg_ctl start", restart: "no", deploy: { ...onWorker, mode: "replicated-job" } }
    save({ db: { ...db, deploy: onWorker }, upgrade })
    await shop.deploys(0, "--detach")
    expect(servers()).toHaveLength(1)
    const { text } = await shop.run("why")
    expect(text.replace(/\s+/g, " ")).toContain("'drydock compose stop db'")
    expect(text).not.toContain("drydock.share")
  })

  it("restarts beside a standalone server of another directory", async () => {
    const { shop, other, servers } = await site(form)
    runOld(shop, other, form, { Env: ["POSTGRES_PASSWORD=x", `PGDATA=${target}/former`] })
    await shop.does("service update --force shop_db")
    expect(servers()).toHaveLength(2)
    expect(shop.started("db").length).toBe(2)
  })

  it("does not fail over from a silent node, and keeps its container when that returns", async () => {
    const { shop, home, servers, silence, most } = await site(form)
    const [task] = shop.tasks("db")
    silence()
    expect(servers()).toEqual([home])
    expect((await shop.run("why")).text.replace(/\s+/g, " ")).toContain("Power that host off first")

    shop.cluster.apply({ type: "thaw", host: home })
    expect(servers()).toEqual([home])
    expect(shop.tasks("db")[0]?.ID).toBe(task?.ID)
    expect(most()).toBe(1)
  })

  it.each([
    ["a drain", (shop: Shop, home: string) => shop.does(`node update --availability drain ${home}`)],
    ["an update", (shop: Shop) => shop.does("service update -d --env-add TZ=UTC shop_db")],
    [
      "scaling",
      (shop: Shop) => shop.does("service scale -d shop_db=0").then(() => shop.does("service scale -d shop_db=2")),
    ],
    ["down and a deploy", (shop: Shop) => shop.run("compose", "down").then(() => shop.run("deploy", "--detach"))],
  ])("still waits after %s, until the node confirms the stop", async (_, act) => {
    const { shop, home, servers, silence, most } = await site(form)
    silence()
    await act(shop, home)
    expect(servers()).toEqual([home])

    shop.cluster.apply({ type: "thaw", host: home })
    expect(servers()).toHaveLength(1)
    expect(shop.tasks("db")).toHaveLength(1)
    expect(most()).toBe(1)
  })

  it("starts on the node that volume use names", async () => {
    const { shop, home, other, servers } = await site(form)
    shop.lose(home)
    expect(servers()).toEqual([])
    expect(await shop.does(`volume use ${form.data} ${other}`, 1)).toContain(`Power ${home} off first`)
    expect(servers()).toEqual([])
    await shop.does(`volume use --force ${form.data} ${other}`)
    expect(servers()).toEqual([other])
  })

  it("starts after node rm, which needs a yes", async () => {
    const { shop, home, servers } = await site(form)
    shop.lose(home)
    expect(await shop.does(`node rm ${home}`, 1)).toContain(`Power ${home} off first`)
    expect(servers()).toEqual([])
    shop.parts = { stdin: async () => Buffer.from("y\n") }
    await shop.does(`node rm ${home}`)
    expect(servers()).toHaveLength(1)
  })

  it.each(["stop-first", "start-first"])("moves at a drain of a live node, and is updated (%s)", async (order) => {
    const { shop, home, servers, most } = await site(form, { update_config: { order } })
    await shop.does(`node drain --timeout 40s ${home}`)
    expect(servers()).toHaveLength(1)
    expect(servers()).not.toContain(home)
    await shop.does("service update --env-add TZ=UTC shop_db")
    expect(most()).toBe(1)
  })

  it("has one server when it is scaled, or copied to another project", async () => {
    const { shop, servers, most } = await site(form)
    await shop.run("service", "scale", "-d", "shop_db=3")
    const copy = await shop.run("deploy", "--detach", "-p", "copy")
    expect(servers()).toHaveLength(1)
    expect(most()).toBe(1)
    const said = `${copy.text} ${(await shop.run("why")).text}`.replace(/\s+/g, " ")
    expect(said).toContain("shop_db has several replicas, but only one has its data")
    expect(said).toMatch(/the database shop_db runs on it|copy_db and shop_db would both run a database/)
  })

  it("starts one of two replicas that get their nodes together", async () => {
    const { shop, servers, most } = await site(form)
    await shop.does("service scale shop_db=0")
    await shop.run("service", "scale", "-d", "shop_db=2")
    expect(servers()).toHaveLength(1)
    expect(most()).toBe(1)
  })

  it("holds a job that writes there only while the database waits", async () => {
    const { shop, db, save, silence } = await site(form)
    const deploy = { ...onWorker, mode: "replicated-job" }
    const job = { image: "busybox:1.37", command: ["true"], volumes: [form.mount], deploy }
    save({ db: { ...db, deploy: onWorker }, job })
    await shop.deploys()
    await shop.does("service update --force shop_job")
    silence()
    await shop.does("service update --force --detach shop_job")
    shop.cluster.run("1m")
    const tasks = [...(shop.cluster.world.bestStore()?.all("tasks") ?? [])].filter(({ JobIteration }) => JobIteration)
    expect(tasks.at(-1)?.Status).toMatchObject({ State: "pending", Err: expect.stringContaining("may still run") })
  })

  it("holds no job of a project whose own database is stopped", async () => {
    const { shop, db, save } = await site(form)
    const deploy = { ...onWorker, mode: "replicated-job" }
    const job = { image: "busybox:1.37", command: ["true"], volumes: [form.mount], deploy }
    save({ db: { ...db, deploy: { ...onWorker, replicas: 0 } }, job })
    await shop.deploys(0, "-p", "copy", "--timeout", "1m")
  })

  it("counts the server of compose run, and lets its clients start", async () => {
    const { shop, home, servers, most } = await site(form)
    await shop.does("compose run -T db ls /")
    await shop.does("compose run -d db")
    await shop.does(`node update --availability pause ${home}`)
    await shop.does("service update -d --force shop_db")
    expect(servers()).toHaveLength(1)
    expect(most()).toBe(1)
  })

  it("fails over if its mount is per-node, of which the plan warns", async () => {
    const { shop, home, servers } = await site(form, { labels: { [`drydock.volume.${target}`]: "per-node" } })
    expect(await shop.does("deploy --dry-run")).toContain("shop_db is a database on network storage")
    shop.lose(home)
    expect(servers()).toHaveLength(1)
  })
})

describe("beside a service outside the projects, on another node of its share, a database", () => {
  async function besideService(...flags: ReadonlyArray<string>) {
    const found = await site(forms["a folder on NFS"], { placement: { constraints: ["node.hostname==worker1"] } })
    const { shop, other } = found
    await shop.does("service scale shop_db=0")
    const settings = `--constraint node.hostname==${other} -e POSTGRES_PASSWORD=x --mount type=bind,src=/mnt/db,dst=${target}`
    await shop.does(["service create --name olddb", ...flags, settings, "postgres:16"].join(" "))
    await shop.does("service scale -d shop_db=1")
    return found
  }

  it("waits until that is removed", async () => {
    const { shop, other, servers, most } = await besideService()
    expect(servers()).toEqual([other])
    expect((await shop.run("why")).text.replace(/\s+/g, " ")).toContain("the database olddb runs on it")
    await shop.does("service rm olddb")
    expect([servers(), most()]).toEqual([["worker1"], 1])
  })

  it("starts if that has the label drydock.share", async () => {
    const { servers } = await besideService("--label drydock.share=true")
    expect(servers()).toHaveLength(2)
  })
})

it("a database still waits after the day that orphans other tasks", async () => {
  const { shop, home, servers, silence } = await site(forms["an NFS volume"])
  silence()
  shop.cluster.run("25h")
  expect(servers()).toEqual([home])
})

it("of two projects that are deployed onto an empty share, one starts", async () => {
  const prepare = ({ cluster }: Shop) => {
    for (const host of workers) cluster.world.host(host)?.engine.putHostFolder("/mnt/db", folder(), nfs())
  }
  const { shop, most } = await site({ ...forms["a folder on NFS"], prepare })
  await shop.does("compose down --yes")
  prepare(shop)
  for (const name of ["one", "two"]) await shop.does(`deploy --detach -p ${name}`)
  shop.cluster.run("2m")
  expect([...shop.cluster.running("one_db"), ...shop.cluster.running("two_db")]).toHaveLength(1)
  expect(most()).toBe(1)
})

it("a second server under another path gets no node that has not reported on that path", async () => {
  const { shop, db, save, other, servers, most } = await site(forms["a folder on NFS"])
  const environment = { ...db.environment, PGDATA: `${target}/db` }
  for (const { engine } of shop.cluster.world.hosts)
    engine.putHostFolder("/mnt", engine.copyHostFolder("/mnt"), nfs("6"))
  const deploy = { placement: { constraints: [`node.hostname==${other}`] } }
  save({ db: { ...db, environment, volumes: [{ type: "bind", source: "/mnt", target }], deploy } })
  shop.cluster.apply({ type: "freeze", host: other })
  await shop.run("deploy", "--detach", "-p", "copy")
  shop.cluster.run("6s")
  shop.cluster.apply({ type: "thaw", host: other })
  expect(servers()).toHaveLength(1)
  expect(most()).toBe(1)
})

describe("nothing waits for", () => {
  it("a volume of another driver", async () => {
    const volumes = { data: { driver_opts: { type: "tmpfs", device: "tmpfs" } } }
    const { shop, home, servers } = await site({ data: "", mount: `data:${target}`, volumes })
    expect(await shop.does("deploy --dry-run")).not.toContain("network storage")
    shop.lose(home)
    expect(servers()).toHaveLength(1)
  })

  it("a server with another directory on the same share", async () => {
    const { shop, db, save, servers } = await site(forms["an NFS volume"])
    const environment = { ...db.environment, PGDATA: `${target}/second` }
    save({ db: { ...db, deploy: onWorker }, second: { ...db, environment, deploy: onWorker } })
    await shop.deploys()
    expect(servers()).toHaveLength(2)
  })

  it.each([
    ["another share", nfs("8")],
    ["its own disk", { Inode: "8", Storage: "local" } as const],
  ])("a server whose node has %s at the same path", async (_, facts) => {
    const { shop, db, save, other, servers } = await site(forms["a folder on NFS"])
    putFolder(shop, other, facts)
    const deploy = { placement: { constraints: [`node.hostname==${other}`] } }
    save({ db: { ...db, deploy: onWorker }, second: { ...db, deploy } })
    await shop.deploys()
    expect(servers()).toHaveLength(2)
  })
})

it.each([
  [{ type: "nfs", o: "addr=192.0.2.9,rw", device: ":/export/db/" }, "192.0.2.9:/export/db"],
  [{ type: "nfs4", device: "nas:/export/db" }, "nas:/export/db"],
  [{ type: "cifs", o: "username=ann,password=secret", device: "//nas/db" }, "nas:/db"],
  [{ type: "none", o: "bind", device: "/mnt/db" }, undefined],
  [{ type: "ext4", device: "/dev/sdb1" }, undefined],
])("a volume with the options %j mounts the share %s", (given, share) => {
  expect(shareOf("local", given)).toBe(share)
  expect(shareOf("rexray", given)).toBeUndefined()
})
