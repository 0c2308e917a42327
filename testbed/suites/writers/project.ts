// Projects with a Postgres, and the many ways in which a compose file can name one data directory.

import * as Result from "effect/Result"
import { draftDeploy } from "../../../client/deploy/draft.ts"
import { loadDeployable } from "../../../client/deploy/load.ts"
import type { StackSpecs } from "../../../compose/index.ts"
import type { Mount } from "../../../core/model/container-spec.ts"
import { useOf } from "../../../core/model/mounts.ts"
import { Random } from "../../../core/random.ts"

export const serverImage = "postgres:16"
const toolImage = "busybox:1"
export const backupImage = "alpine:3"
export const appImage = "example/app:1"
export const dataTarget = "/var/lib/postgresql/data"

/** An image that sets no PGDATA and declares no volume. Its users mount its home, and it keeps its data below that. */
export const homeLayout = { image: "kartoza/postgis:17-3.5", target: "/var/lib/postgresql", data: "17/main" } as const

/** The folder at which every host mounts the same network share. */
export const sharedFolder = "/mnt/db"

const nfs = { type: "nfs", o: "addr=192.0.2.9,rw", device: ":/export/db" }

/** Where all databases of a run keep their files, as `docker run` mounts it. */
export const storages: ReadonlyArray<Mount> = [
  { Type: "volume", Source: "data" },
  { Type: "bind", Source: "/srv/db" },
  { Type: "bind", Source: sharedFolder },
  { Type: "volume", Source: "nas", VolumeOptions: { DriverConfig: { Name: "local", Options: nfs } } },
]

/** The storage of a run, and the data directory in it: its root, or a folder. */
export interface Site {
  readonly seed: number
  readonly storage: Mount
  readonly directory: string
  /** Whether the projects' databases have `homeLayout`, with `directory` as their home. */
  readonly mountsHome: boolean
}

export const targetOf = ({ mountsHome }: Site): string => (mountsHome ? homeLayout.target : dataTarget)

export interface ProjectFile {
  readonly name: string
  readonly database: string
  /** The project's version. A new one replaces all tasks. */
  readonly version: number
  readonly extra: Extra
}

/** What a project has beside its database. */
type Extra = "nothing" | "step" | "step per replica" | "job" | "other directory" | "label to share" | "apps"

export const extras: ReadonlyArray<Extra> = [
  "nothing",
  "step",
  "step per replica",
  "job",
  "other directory",
  "label to share",
  "apps",
]

/** How a service mounts its data directory. A service keeps its form of mount during a run. */
function mountFor(site: Site, service: string, directory: string) {
  const { seed, storage, mountsHome } = site
  const target = targetOf(site)
  const random = new Random(`writers ${seed} ${service}`)
  const byVariable = !mountsHome && (directory === "" || random.chance(0.5))
  const environment = {
    POSTGRES_PASSWORD: "x",
    ...(byVariable && directory && { PGDATA: `${dataTarget}/${directory}` }),
  }
  if (useOf(storage).isVolume) {
    const mount = { type: "volume", source: "data", target }
    return { environment, volumes: [byVariable ? mount : { ...mount, volume: { subpath: directory } }], deploy: {} }
  }
  const source = byVariable ? storage.Source : `${storage.Source}/${directory}`
  return {
    environment,
    volumes: [random.chance(0.5) ? `${source}:${target}` : { type: "bind", source, target }],
    deploy: random.chance(0.25) ? { placement: { constraints: ["node.hostname==worker1"] } } : {},
  }
}

function servicesOf(site: Site, { name, database, version, extra }: ProjectFile): object {
  function server(key: string, directory: string) {
    const mounted = mountFor(site, `${name}_${key}`, directory)
    const image = site.mountsHome ? homeLayout.image : serverImage
    return { ...mounted, image, restart: "always", environment: { ...mounted.environment, V: version } }
  }
  const db = server(database, site.directory)
  const work = { image: toolImage, command: "sleep 5" }
  switch (extra) {
    case "nothing":
      return { [database]: db }
    case "step":
    case "step per replica":
      return { [database]: { ...db, pre_start: [{ ...work, per_replica: extra !== "step" }] } }
    case "job":
      return {
        [database]: db,
        job: { ...db, ...work, restart: "no", deploy: { ...db.deploy, mode: "replicated-job" } },
      }
    case "other directory":
      return { [database]: db, other: server("other", "other") }
    case "apps": {
      // The apps mount the data for the server's socket, which is of no use on network storage.
      const isShare = site.storage.VolumeOptions !== undefined || site.storage.Source === sharedFolder
      const app = { ...server("db", site.directory), image: appImage }
      return { [database]: db, ...(!isShare && { app, "second-app": app }) }
    }
    case "label to share": {
      // The sharing service always takes its mount and constraint from "db", so a rename of the database leaves them as
      // they are.
      const own = server("db", site.directory)
      return { [database]: db, sharing: { ...own, deploy: { ...own.deploy, labels: { "drydock.share": "true" } } } }
    }
  }
}

/** Converts a project as `drydock deploy` does. Each project has its own name for a share. */
export function projectSpecs(site: Site, file: ProjectFile): StackSpecs {
  const data = site.storage.VolumeOptions ? { driver_opts: nfs } : { name: "data" }
  const text = JSON.stringify({ name: file.name, services: servicesOf(site, file), volumes: { data } })
  const readFile = () => Result.fail("no such file")
  const input = { files: [{ path: "compose.yaml", text }], paths: ["/shop/compose.yaml"], directory: "/shop" }
  const project = Result.getOrThrow(loadDeployable({ ...input, env: {}, profiles: [], readFile }))
  return Result.getOrThrow(draftDeploy(project, { namespace: file.name, readFile, standInFor: () => "" })).specs
}
