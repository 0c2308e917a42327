// Draws projects that combine ties, start orders, mounts and releases, and judges them by containers and files.

import fc from "fast-check"
import { expect } from "vitest"
import { hostNames, Site, server, socket } from "./site.ts"

/** Each is written once for the project, so that services share it by drawing the same one. */
const mounts = {
  a: "rows:/rows",
  b: "pages:/pages",
  c: "uploads:/uploads",
  path: "./site:/site",
  anonymous: "/own",
  folder: "/srv/shop:/folder",
  inner: "/srv/shop/inner:/inner",
} as const

type MountName = keyof typeof mounts

const mountNames = fc.constantFrom<MountName>("a", "a", "a", "b", "b", "b", "c", "c", "path", "path", "anonymous")
const anyMountName = fc.oneof(
  { weight: 12, arbitrary: mountNames },
  { weight: 1, arbitrary: fc.constantFrom<MountName>("folder", "inner") },
)

const someMounts = fc.uniqueArray(fc.record({ name: anyMountName, isReadOnly: fc.constantFrom(false, false, true) }), {
  maxLength: 2,
  selector: ({ name }) => name,
})
const backupMounts: Drawn<typeof someMounts> = (["a", "b", "c"] as const).map((name) => ({ name, isReadOnly: true }))

const roles = ["plain", "job", "proxy", "backend", "host", "loopback", "key"] as const
type Role = (typeof roles)[number]

/** Few kinds of ties in one project meet more often than many. */
const casts = fc.constantFrom<ReadonlyArray<Role>>(
  ["plain", "plain", "job"],
  ["plain", "proxy", "backend"],
  ["plain", "host", "loopback"],
  ["plain", "key", "job"],
  roles,
)

const servicesIn = (cast: ReadonlyArray<Role>) =>
  fc.record({
    role: fc.constantFrom(...cast),
    mounts: fc.oneof({ weight: 7, arbitrary: someMounts }, { weight: 1, arbitrary: fc.constant(backupMounts) }),
    /** It waits for the service so many places before it. */
    after: fc.constantFrom<number>(0, 0, 1, 2),
  })

const changes = fc.record({
  kind: fc.constantFrom("variable", "crash", "add", "late crash", "rollback", "reader"),
  service: fc.nat(5),
  mount: fc.constantFrom<MountName>("c", "path", "anonymous"),
})

const anyServices = casts.chain((cast) => fc.array(servicesIn(cast), { minLength: 3, maxLength: 7, size: "max" }))

/** Three services have a volume each, which only a backup connects. */
const backedUpServices: typeof anyServices = anyServices.map((services) => [
  ...backupMounts.map(({ name }, index) => ({
    role: services[index]?.role ?? "plain",
    mounts: [{ name, isReadOnly: false }],
    after: 0,
  })),
  { role: "plain" as const, mounts: backupMounts, after: 0 },
  ...services.slice(4),
])

export const projects = fc.record({
  services: fc.oneof({ weight: 5, arbitrary: anyServices }, { weight: 1, arbitrary: backedUpServices }),
  changes: fc.array(changes, { maxLength: 2, size: "max" }),
})

type Drawn<A> = A extends fc.Arbitrary<infer Value> ? Value : never
type Service = Drawn<ReturnType<typeof servicesIn>> & {
  readonly key: string
  readonly command?: string
  readonly version?: number
}

const targetOf = (name: MountName): string => mounts[name].replace(/.*:/, "")
const isNamed = (name: MountName): boolean => /^\w+:/.test(mounts[name])
const isFolder = (name: MountName): boolean => name === "folder" || name === "inner"
const writes = ({ name, isReadOnly }: Service["mounts"][number]): boolean => !isReadOnly || name === "anonymous"

function toCompose(service: Service, index: number, all: ReadonlyArray<Service>): object {
  const { role, after, command, version } = service
  const volumes = service.mounts.map((mount) => `${mounts[mount.name]}${writes(mount) ? "" : ":ro"}`)
  const earlier = after > 0 ? all[index - after] : undefined
  const condition = earlier?.role === "job" ? "service_completed_successfully" : "service_started"
  return {
    ...server,
    ...(role === "job" && { command: "true", restart: "no" }),
    ...(command && { command }),
    volumes: role === "proxy" ? [...volumes, socket] : volumes,
    environment: { VERSION: version ?? 1, ...(role === "backend" && { VIRTUAL_HOST: "shop" }) },
    ...(role === "host" && { network_mode: "host" }),
    ...(role === "loopback" && { ports: [`127.0.0.1:${8000 + index}:80`] }),
    ...(role === "key" && { deploy: { labels: { "drydock.together.pair": "true" } } }),
    ...(earlier && { depends_on: { [earlier.key]: { condition } } }),
  }
}

/** Why two services cannot work apart, from the compose file alone. */
function areTied(a: Service, b: Service): boolean {
  const roles = [a.role, b.role].sort().join(" ")
  if (["backend proxy", "host loopback", "host host", "loopback loopback", "key key"].includes(roles)) return true
  return a.mounts.some((mine) =>
    b.mounts.some((theirs) => {
      if (isFolder(mine.name)) return isFolder(theirs.name) && (writes(mine) || writes(theirs))
      return mine.name === theirs.name && isNamed(mine.name)
    }),
  )
}

export class Model {
  readonly #site: Site
  #services: ReadonlyArray<Service> = []
  /** For each service, the files that it has written, or read after another wrote them. */
  readonly #files = new Map<string, Set<string>>()
  readonly #log: Array<string> = []
  #written = 0

  constructor(seed: number) {
    this.#site = new Site(String(seed))
    this.#site.write("site/index.html", "one")
    this.#site.track("site")
  }

  async check(project: Drawn<typeof projects>): Promise<void> {
    try {
      const first = project.services.map((service, index) => ({ ...service, key: `s${index}` }))
      expect((await this.#deploy(first)).code, "the first deploy").toBe(0)
      this.#checkTies()
      this.#write()

      for (const change of project.changes) await this.#change(change)
      for (const host of hostNames) if (this.#site.hosts().includes(host)) await this.#drain(host)
    } catch (error) {
      const { text } = await this.#site.run("why", "shop")
      throw new Error(`${error}\n${this.#log.join("\n")}\n$ why\n${text}`, { cause: error })
    }
  }

  get #servers(): ReadonlyArray<Service> {
    return this.#services.filter(({ role }) => role !== "job")
  }

  async #run(...args: ReadonlyArray<string>) {
    const outcome = await this.#site.run(...args)
    this.#log.push(`$ ${args.join(" ")}\n${outcome.text}`)
    this.#site.cluster.run("20s")
    return outcome
  }

  async #deploy(next: ReadonlyArray<Service>) {
    this.#site.declare(Object.fromEntries(next.map((service, index) => [service.key, toCompose(service, index, next)])))
    let outcome = await this.#run("deploy")
    // A key that joins services with data on two nodes is refused, with the move that it needs.
    for (let moves = 0; moves < next.length && outcome.text.includes("First run 'drydock volume move"); moves++) {
      await this.#site.follow(outcome.text)
      outcome = await this.#run("deploy")
    }
    if (outcome.code === 0) this.#services = next
    return outcome
  }

  async #change({ kind, service, mount }: Drawn<typeof changes>): Promise<void> {
    const servers = this.#servers
    const chosen = servers[service % servers.length]
    if (chosen === undefined) return
    const changed = (fields: Partial<Service>, key = chosen.key) =>
      this.#services.map((other) => (other.key === key ? { ...other, ...fields } : other))
    const added = {
      mounts: [...chosen.mounts.filter(({ name }) => name !== mount), { name: mount, isReadOnly: false }],
    }

    if (kind === "variable") expect((await this.#deploy(changed({ version: ++this.#written }))).code).toBe(0)
    else if (kind === "crash") expect((await this.#deploy(changed({ command: "false" }))).code).not.toBe(0)
    else if (kind === "reader") await this.#addReader()
    else if (kind === "add") await this.#deploy(changed(added))
    else if (kind === "rollback") await this.#rollBack(changed(added))
    else await this.#crashLate(changed(added))

    this.#checkFiles()
    await this.#unite()
    this.#checkTies()
    this.#write()
  }

  async #addReader(): Promise<void> {
    await this.#deploy([
      ...this.#services,
      { key: `s${this.#services.length}`, role: "plain", mounts: backupMounts, after: 0 },
    ])
  }

  /** Without a terminal, nobody can agree to a loss. */
  async #rollBack(next: ReadonlyArray<Service>): Promise<void> {
    const before = this.#services
    const { code, text } = await this.#deploy(next)
    if (code !== 0 || text.includes(": no changes")) return
    this.#write()
    if ((await this.#run("stack", "rollback", "shop")).code === 0) this.#services = before
  }

  /** A release adds a mount, and makes another service crash after a while. The next one fails, and so both are undone. */
  async #crashLate(next: ReadonlyArray<Service>): Promise<void> {
    const before = this.#services
    const late = (command: string): Service => ({ key: "late", role: "plain", mounts: [], after: 0, command })
    await this.#deploy([...before, late("sleep 1d")])
    const isDeployed = (await this.#deploy([...next, late("sh -c 'sleep 100; exit 1'")])).code === 0
    this.#services = isDeployed ? next : before
    this.#write()
    this.#site.cluster.run("6m")
    if (isDeployed) await this.#deploy([...next, late("false")])
    this.#checkFiles()
    await this.#run("service", "rm", "shop_late")
    await this.#deploy(this.#services)
  }

  /** A new tie moves no running task, but `why` has to say what does. */
  async #unite(): Promise<void> {
    const { text } = await this.#site.run("why", "shop")
    const split = text.split("\n").filter((line) => line.includes("belong on one node"))
    this.#log.push(...split)
    await this.#site.follow(split.join("\n"))
  }

  async #drain(host: string): Promise<void> {
    const isRooted = this.#services.some((service) => service.mounts.some(({ name }) => isFolder(name)))
    const { code, text } = await this.#run("node", "drain", "--timeout", "3m", host)
    if (code === 0) {
      expect(this.#site.hosts()).not.toContain(host)
      this.#checkTies()
    } else {
      expect(isRooted, "only a host folder keeps a node from being drained").toBe(true)
      // A reader waits if some of its volumes have left, and others are held by the folder.
      expect(text).toMatch(
        /waiting for volumes shop_.* to be on one node|waiting for volume shop_\S+ on \w+ \(drained\)/,
      )
      expect(text).not.toContain("timed out")
    }
    await this.#site.activate(host)
    this.#site.cluster.run("40s")
    this.#checkFiles()
    this.#checkTies()
  }

  #checkTies(): void {
    for (const a of this.#servers) {
      expect(this.#site.containers(a.key), `the containers of ${a.key}`).toHaveLength(1)
      for (const b of this.#servers.filter((other) => other !== a && areTied(a, other)))
        expect(this.#site.hosts(a.key, b.key), `the hosts of ${a.key} and ${b.key}`).toHaveLength(1)
    }
  }

  /** Each service writes a new file to each of its mounts. All that mount the same must see it from then on. */
  #write(): void {
    for (const writer of this.#servers) {
      for (const { name } of writer.mounts.filter(writes)) {
        const file = `${targetOf(name)}/row${++this.#written}`
        if (this.#site.shell(writer.key, `echo row >${file} && cat ${file}`) !== "row") continue
        const readers = name === "anonymous" ? [writer] : this.#servers
        for (const { key } of readers.filter((service) => service.mounts.some((mount) => mount.name === name)))
          this.#files.set(key, new Set([...(this.#files.get(key) ?? []), file]))
      }
    }
    this.#site.cluster.run("90s")
    this.#checkFiles()
  }

  #checkFiles(): void {
    for (const { key } of this.#servers) {
      const files = [...(this.#files.get(key) ?? [])]
      const lost = files.filter((file) => this.#site.shell(key, `cat ${file}`) !== "row")
      expect(lost, `the files that ${key} has lost`).toEqual([])
    }
  }
}
