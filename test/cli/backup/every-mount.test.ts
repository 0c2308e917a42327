// The law of backups: after the loss of all hosts, every marked file is back and its service runs, or a command has
// failed and named it. The checks read the containers.

import { writeFileSync } from "node:fs"
import { join } from "node:path"
import fc from "fast-check"
import { expect, it } from "vitest"
import { folder } from "../../../core/files/entry.ts"
import { pack } from "../../../core/tar/tar.ts"
import { type Kind, kinds, type Setting } from "../../scheduler/data/kinds.ts"
import { randomRuns } from "../../support/runs.ts"
import { Shop, server } from "../../support/shop.ts"
import { manifestOf, onFreshHosts } from "./disaster.ts"

const shapes = {
  single: {},
  pair: { replicas: 2, placement: { max_replicas_per_node: 1 } },
  global: { mode: "global" },
}

interface Drawn {
  readonly kind: Kind
  readonly shape: keyof typeof shapes
}

const withoutData: ReadonlyArray<Kind> = [
  "shipped files",
  "a read-only host folder",
  "a system path",
  "a socket",
  "a tmpfs",
]
const withDriver: Kind = "a network driver's volume"
const allKinds = Object.keys(kinds) as ReadonlyArray<Kind>
const isOfStack = (kind: Kind): boolean => "isOfStack" in kinds[kind]

/** Deploys a service for each draw, with data of its own. Returns false if the deploy refuses them. */
async function deploy(shop: Shop, drawn: ReadonlyArray<Drawn>): Promise<boolean> {
  const services: Record<string, object> = {}
  const volumes: Record<string, object> = {}
  for (const [index, { kind, shape }] of drawn.entries()) {
    const name = `s${index}`
    const text = JSON.stringify(kinds[kind])
      .replace(/(?<=")data(?=[":])|(?<=\/srv\/)data/g, name)
      .replace("node1", "worker1")
    const {
      labels,
      constraints,
      image,
      volume = {},
      shipped,
      isDeclared,
      hasPeer,
      ...setting
    }: Setting = JSON.parse(text)
    const mounts = shipped ? [`./${name}:/data${shipped.ReadOnly ? ":ro" : ""}`] : setting.volumes
    const own = shapes[shape]
    const placement = { ...("placement" in own && own.placement), constraints }
    if (shipped) shop.write(`${name}/page`, "shipped")
    if (isDeclared) shop.write(`${name}/Dockerfile`, "FROM alpine\nVOLUME /data\n")
    services[name] = {
      ...server,
      ...(image && { image, command: "redis-server" }),
      ...(isDeclared && { image: undefined, build: name }),
      volumes: mounts,
      deploy: { ...own, labels, placement },
    }
    if (hasPeer) services[`peer${index}`] = { ...server, volumes: mounts }
    volumes[name] = volume
  }
  shop.save(services, { volumes })
  if (drawn.some(({ kind }) => kind === "a subpath"))
    for (const index of drawn.keys()) if (drawn[index]?.kind === "a subpath") await seedSubpath(shop, `shop_s${index}`)

  const paths = drawn.flatMap(({ kind }, index) =>
    kind === "writable shipped files" ? ["--path", `./s${index}=ship`] : [],
  )
  const command = drawn.some(({ kind }) => isOfStack(kind))
    ? "stack deploy --compat spec -c compose.yaml shop".split(" ")
    : ["deploy", ...paths]
  const { code } = await shop.run(...command)
  shop.cluster.run("30s")
  return code === 0
}

/** An engine mounts a subpath only if it exists. */
async function seedSubpath(shop: Shop, volume: string): Promise<void> {
  writeFileSync(join(shop.folder, "seed.tar"), pack([["old", folder()]]))
  await shop.does(`volume import -i seed.tar ${volume}`)
}

interface Outcome {
  /** The marked files that a container had, and that none has after the restore. */
  readonly lost: ReadonlyArray<string>
  readonly exitCodes: ReadonlyArray<number>
}

/** Marks each container's data, backs up, restores on these workers, and checks the law. */
async function loseAllHosts(drawn: ReadonlyArray<Drawn>, workers: ReadonlyArray<string>): Promise<Outcome | undefined> {
  const shop = new Shop({ workers: 2 })
  if (!(await deploy(shop, drawn))) return undefined
  const services = drawn.flatMap(({ kind }, index) => (withoutData.includes(kind) ? [] : `s${index}`))
  for (const service of services)
    for (const task of shop.tasks(service))
      expect(shop.cluster.exec(task, `echo kept >/data/mark-${service}-${shop.cluster.hostOf(task)}`).exitCode).toBe(0)
  shop.cluster.run("1m")
  const marks = (where: Shop) =>
    services
      .flatMap((service) => where.each(service, "cd /data; grep -l kept mark-*"))
      .join(" ")
      .split(" ")
      .filter(Boolean)
  const before = marks(shop)
  expect(before.length).toBeGreaterThanOrEqual(services.length)

  const backup = await shop.run("backup", "--no-encrypt", "saved")
  const fresh = await onFreshHosts(shop, workers)
  const restore = await fresh.run("restore", "--timeout", "1m", join(shop.folder, "saved"))

  const after = marks(fresh)
  const lost = before.filter((mark) => !after.includes(mark))
  const { Archives, Missing } = manifestOf(shop)
  const failures = [backup, restore].flatMap(({ code, text }) =>
    code === 1 ? text.slice(text.indexOf("is incomplete")) : [],
  )
  for (const mark of lost) {
    const service = `shop_${mark.split("-")[1]}`
    const names = [...Archives, ...Missing].filter(({ Mounts }) => Mounts.some(({ Service }) => Service === service))
    const isNamed = [service, ...names.map(({ Name }) => Name)].some((name) => failures.join().includes(name))
    expect(isNamed, `${mark} is lost without a word:\n${backup.text}\n${restore.text}`).toBe(true)
  }
  const exitCodes = [backup.code, restore.code]
  const hasCapacity = drawn.every(({ kind, shape }) => {
    const needed =
      kind === "a host folder with a hostname constraint"
        ? ["worker1"]
        : shape === "global"
          ? ["worker1", "worker2"]
          : []
    return (
      kind !== withDriver && needed.every((name) => workers.includes(name)) && (shape !== "pair" || workers.length > 0)
    )
  })
  if (hasCapacity) expect(exitCodes, `${backup.text}\n${restore.text}`).toEqual([0, 0])
  return { lost, exitCodes }
}

it.each(allKinds.filter((kind) => kind !== withDriver))("the data in %s comes back on fewer hosts", async (kind) => {
  const worker = kind === "a host folder with a hostname constraint" ? "worker1" : "worker3"
  expect(await loseAllHosts([{ kind, shape: "single" }], [worker])).toEqual({ lost: [], exitCodes: [0, 0] })
})

it("a volume with a driver fails both commands by name", async () => {
  expect(await loseAllHosts([{ kind: withDriver, shape: "single" }], [])).toMatchObject({ exitCodes: [1, 1] })
})

it("every marked file comes back on any number of hosts, or a command fails and names it", async () => {
  const service = (ofStack: boolean) =>
    fc.record({
      kind: fc.constantFrom(
        ...allKinds.filter((kind) =>
          ofStack ? !("shipped" in kinds[kind] || "isDeclared" in kinds[kind]) : !isOfStack(kind),
        ),
      ),
      shape: fc.constantFrom("single", "pair", "global"),
    })
  const stack = fc.boolean().chain((ofStack) => fc.array(service(ofStack), { minLength: 1, maxLength: 4 }))
  const workers = fc.subarray(["worker1", "worker2", "worker3", "worker4"])
  const property = fc.asyncProperty(stack, workers, async (drawn, hosts) =>
    fc.pre((await loseAllHosts(drawn, hosts)) !== undefined),
  )
  await fc.assert(property, { numRuns: randomRuns(50), endOnFailure: true })
}, 600_000)
