import { file, folder } from "../../../core/files/entry.ts"
import type { Host } from "../../../sim/world/host.ts"
import type { World } from "../../../sim/world/world.ts"

/** The number of a write, from 1. A copy stores only its latest, which stands for all that the copy had before it. */
export type Write = number

/** What an empty or missing volume holds. */
export const noWrite: Write = 0

export interface Copy {
  readonly host: string
  readonly volume: string
  readonly latest: Write
}

export function readLatest({ engine }: Host, volume: string): Write {
  const entry = engine.volumeFiles(volume).entries.get("latest")
  return entry?.type === "file" ? Number(entry.data) : noWrite
}

/** The hosts that have a volume, the one with the latest write first. */
export const findHolders = ({ hosts }: World, volume: string): ReadonlyArray<Host> =>
  hosts
    .filter(({ engine }) => engine.volumes().some(({ Name }) => Name === volume))
    .sort((a, b) => readLatest(b, volume) - readLatest(a, volume))

/** Writes to the volumes on the simulated disks, and notices when a write is on none of them any more. */
export class Copies {
  /** How often a copy arrived on a host, or got another name there. */
  installed = 0
  readonly #world: World
  /** For each write, the one that its copy held before. Copies that diverge make this a tree. */
  readonly #previous: Array<Write> = [noWrite]
  /** The copies as last seen, by host and name. */
  #known = new Map<string, Copy>()

  constructor(world: World) {
    this.#world = world
  }

  get writes(): number {
    return this.#previous.length - 1
  }

  /** Whether a copy whose latest write is `latest` has `write`. */
  includes(latest: Write, write: Write): boolean {
    let at = latest
    while (at > write) at = this.#previous[at] ?? noWrite
    return at === write
  }

  /** The last write that two copies share. */
  lastShared(a: Write, b: Write): Write {
    let [later, earlier] = [a, b]
    while (later !== earlier) {
      if (later < earlier) [later, earlier] = [earlier, later]
      later = this.#previous[later] ?? noWrite
    }
    return later
  }

  write(host: Host, name: string): Write {
    const volume = host.engine.volumes().find(({ Name }) => Name === name)
    if (volume === undefined) throw new Error(`volume ${name} on ${host.name} was removed while a container used it`)
    const latest = this.#previous.push(readLatest(host, name)) - 1
    host.engine.putVolume(volume, folder({}, new Map([["latest", file(String(latest))]])))
    this.#known.set(`${host.name}/${name}`, { host: host.name, volume: name, latest })
    return latest
  }

  /** Reads all disks, also those of hosts that are off. Returns the copies that were removed or replaced since. */
  scan(): ReadonlyArray<Copy> {
    const before = this.#known
    this.#known = new Map()
    for (const host of this.#world.hosts) {
      for (const { Name: volume } of host.engine.volumes()) {
        const key = `${host.name}/${volume}`
        const latest = readLatest(host, volume)
        if (latest !== noWrite && latest !== before.get(key)?.latest) this.installed++
        this.#known.set(key, { host: host.name, volume, latest })
      }
    }
    return [...before].filter(([key, { latest }]) => this.#known.get(key)?.latest !== latest).map(([, copy]) => copy)
  }

  /** Whether any copy had the write at the last scan, under any name. */
  has(write: Write): boolean {
    return write === noWrite || [...this.#known.values()].some(({ latest }) => this.includes(latest, write))
  }
}
