// Two stacks without any of Drydock's labels, whose volumes are on one node and hold a numbered file.

import * as Result from "effect/Result"
import type { SavedCopy } from "../../../core/model/data/backup.ts"
import { listCopies } from "../../../scheduler/data/backups/inventory.ts"
import { Cluster } from "../../../sim/cluster/cluster.ts"
import { packVolume } from "../../../sim/docker/engine/volumes/volume-archives.ts"
import { inspect } from "../../../sim/docker/engine/volumes/volume-host.ts"

/** What differs between the clusters of two runs. */
export interface Layout {
  /** Whether a drain has moved the volumes before, so that another node has old copies. */
  readonly hasOldCopies: boolean
  readonly hasBackups: boolean
  /** How long the client takes to exit once it has lost its database. */
  readonly timeout_s: number
}

/** Keys that replace those of the shop's services in a release. */
export type Changes = Readonly<Partial<Record<"db" | "api" | "web", object>>>

/** The services with data. Each volume has the file "mark", with the number of the last write. */
export const stores = [
  { service: "shop_db", volume: "shop_data", path: "/var/lib/postgresql/data" },
  { service: "blog_wiki", volume: "blog_pages", path: "/data" },
] as const

export const lastMark = 3

/** The nodes that have the label which the services with data require. */
export const labelled = ["worker1", "worker2"] as const

export const onLabelled = { placement: { constraints: ["node.labels.disk==ssd"] } }
export const onManager = { placement: { constraints: ["node.role==manager"] } }

export const passwords = (password: string): Changes => ({
  db: { environment: { POSTGRES_PASSWORD: password } },
  api: { environment: { PGHOST: "db", PGUSER: "postgres", PGPASSWORD: password } },
})

export class Scene {
  readonly cluster: Cluster
  /** The archive of each volume in base 64. It lacks the last write. */
  readonly backups = new Map<string, { readonly copy: SavedCopy; readonly archive: string }>()
  /** The host on which both volumes are before any incident. */
  readonly home: string
  readonly #layout: Layout

  constructor(seed: number, layout: Layout) {
    this.#layout = layout
    const cluster = new Cluster({ seed, managers: 1, workers: 2 })
    this.cluster = cluster
    for (const host of labelled) cluster.labelNode(host, { disk: "ssd" })
    cluster.pause("worker2")
    this.deployBlog()
    this.deployShop()
    cluster.run("90s")
    cluster.activate("worker2")
    this.#write(1)

    this.home = layout.hasOldCopies ? "worker2" : "worker1"
    if (layout.hasOldCopies) {
      cluster.drain("worker1")
      cluster.run("2m")
      cluster.activate("worker1")
    }
    this.#write(2)
    if (layout.hasBackups) this.#backUp()
    this.#write(lastMark)
  }

  deployShop(changes: Changes = {}): void {
    const first = passwords("first-password")
    const loop = `while psql -c 'select 1' >/dev/null; do sleep 3; done; sleep ${this.#layout.timeout_s}; exit 1`
    const db = { image: "postgres:17", networks: ["back"], volumes: [`data:${stores[0].path}`], deploy: onLabelled }
    const api = { image: "postgres:17", entrypoint: ["sh", "-c"], command: [loop], networks: ["back"] }
    const services = {
      db: { ...db, ...first.db, ...changes.db },
      api: { ...api, deploy: onManager, ...first.api, ...changes.api },
      web: { image: "nginx:alpine", networks: ["front"], deploy: { replicas: 2 }, ...changes.web },
    }
    const file = { services, networks: { back: {}, front: {} }, volumes: { data: {} } }
    this.cluster.deploy({ text: JSON.stringify(file) }, "shop")
  }

  deployBlog(changes: object = {}): void {
    const wiki = { image: "nginx:alpine", volumes: [`pages:${stores[1].path}`], deploy: onLabelled, ...changes }
    this.cluster.deploy({ text: JSON.stringify({ services: { wiki }, volumes: { pages: {} } }) }, "blog")
  }

  #write(mark: number): void {
    for (const { service, path } of stores)
      this.cluster.exec(this.cluster.running(service)[0], `echo ${mark} >${path}/mark`)
  }

  #backUp(): void {
    const engine = this.cluster.world.host(this.home)?.engine
    const store = this.cluster.world.bestStore()
    if (engine === undefined || store === undefined) throw new Error(`there is no host ${this.home}, or no manager`)
    for (const copy of listCopies(store).filter(({ Scope }) => Scope === "cluster")) {
      const volume = copy.Name
      const request = { name: volume, id: "", expected: undefined, pause_ms_max: 0 }
      const archive = Result.getOrThrow(packVolume(engine, request, inspect(engine, request)))
      this.backups.set(volume, { copy: { ...copy, File: `${volume}.tar` }, archive: archive.toString("base64") })
    }
  }
}
