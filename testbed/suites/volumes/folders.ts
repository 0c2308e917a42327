// A project's database on a bind mount, and what people do to its folder. Only its rows on the hosts' disks are judged.

import { type Entry, file, folder } from "../../../core/files/entry.ts"
import { type Millis, minutes, seconds } from "../../../core/instant.ts"
import { earlyNamesLabel } from "../../../core/model/labels/project-labels.ts"
import type { ServiceSpec } from "../../../core/model/service.ts"
import type { Choice } from "../../../sim/actions/cluster-row.ts"
import { type Action, perform } from "../../../sim/actions/table.ts"
import { OrchestrationViolation } from "../../../sim/chaos/cluster/observation.ts"
import type { ClusterPlan } from "../../../sim/chaos/cluster/plan.ts"
import { type Figures, type RunOptions, runPlan } from "../../../sim/chaos/cluster/run.ts"
import type { Run } from "../../../sim/chaos/suite.ts"
import type { Cluster } from "../../../sim/cluster/cluster.ts"
import { isUp } from "../../../sim/docker/engine/containers/container.ts"
import type { Host } from "../../../sim/world/host.ts"

const path = "/srv/db"

const spec: ServiceSpec = {
  Name: "db",
  Labels: { [earlyNamesLabel]: "true" },
  TaskTemplate: {
    ContainerSpec: { Image: "nginx:1.0", Mounts: [{ Type: "bind", Source: path, Target: "/var/lib/postgresql/data" }] },
  },
  Mode: { Replicated: { Replicas: 1 } },
}

function rowsOn({ engine }: Host): number {
  const entry = engine.hostEntry(`${path}/rows`)
  return entry?.type === "file" ? Number(entry.data) : 0
}

const isServing = ({ hasEngine, engine }: Host): boolean =>
  hasEngine && engine.containers().some(({ State }) => isUp(State))

class Database {
  readonly #cluster: Cluster
  /** How many rows the database has acknowledged since it was last reset. */
  #rows = 0
  /** The host on which the database last wrote. */
  #home: Host | undefined
  /** The files of the home's disk, while that is not mounted. */
  #unmounted: Entry | undefined

  constructor(cluster: Cluster) {
    this.#cluster = cluster
    cluster.request({ op: "service.create", spec })
    this.settle()
  }

  get home(): string {
    return this.#home?.name ?? ""
  }

  check(): undefined {
    const { hosts, now } = this.#cluster.world
    const wrong = hosts.find((host) => rowsOn(host) !== this.#rows && isServing(host))
    if (wrong)
      throw new OrchestrationViolation(
        "runs on its rows",
        now,
        `the database has ${rowsOn(wrong)} of ${this.#rows} rows on ${wrong.name}`,
      )
  }

  /** Inserts a row. Returns whether the database runs, and has taken it. */
  insert(): boolean {
    this.check()
    const host = this.#cluster.world.hosts.find(isServing)
    host?.engine.putHostFolder(`${path}/rows`, file(String(++this.#rows)))
    this.#home = host ?? this.#home
    return host !== undefined
  }

  copyTo(name: string): undefined {
    const files = this.#home?.engine.copyHostFolder(path)
    if (name !== this.home) this.#cluster.world.host(name)?.engine.putHostFolder(path, files)
    this.insert()
  }

  rebootWithoutDisk(hasMountPoint: boolean): undefined {
    perform(this.#cluster, { do: "crash", host: this.home })
    perform(this.#cluster, { do: "start", host: this.home })
    this.#unmounted ??= this.#home?.engine.copyHostFolder(path)
    this.#home?.engine.putHostFolder(path, hasMountPoint ? folder() : undefined)
  }

  mountDisk(): undefined {
    if (this.#unmounted) this.#home?.engine.putHostFolder(path, this.#unmounted)
    this.#unmounted = undefined
  }

  reset(): undefined {
    this.settle()
    this.#cluster.scale(spec.Name, 0)
    this.#run(minutes(1), () => !this.#cluster.world.hosts.some(isServing))
    this.#home?.engine.putHostFolder(path, undefined)
    this.#rows = 0
    this.#cluster.scale(spec.Name, 1)
    this.settle()
  }

  /** Ends all faults. The database then has to start by itself, and runs until the nodes have seen its folder. */
  settle(): undefined {
    const cluster = this.#cluster
    this.mountDisk()
    cluster.recover()
    this.#run(seconds(20))
    for (const { name } of cluster.world.hosts) cluster.activate(name)
    this.#run(seconds(20))
    this.#run(minutes(2), () => cluster.world.hosts.some(isServing))
    if (!this.insert())
      throw new OrchestrationViolation("starts on its rows", cluster.now, "the database does not start")
    this.#run(seconds(15))
  }

  #run(span: Millis, isDone = () => false): void {
    const end = this.#cluster.now + span
    this.#cluster.runUntil(() => this.check() ?? (isDone() || this.#cluster.now >= end), { within: 2 * span })
  }
}

const at = "leader"

const folderOperations = {
  "copy folder": ({ host }, database) => database.copyTo(host),
  "reboot without disk": ({ m }, database) => database.rebootWithoutDisk(m % 2 === 0),
  "mount disk": (_, database) => database.mountDisk(),
  "reset database": (_, database) => database.reset(),
  "repair database": (_, database) => database.settle(),
  "crash database's host": (_, { home }) => ({ do: "crash", host: home }),
  "drain database's host": (_, { home }) => ({ do: "drain", host: home, at }),
  "crash database's leader": ({ world, host }) => ({ do: "crash", host: world.leader()?.name ?? host }),
} satisfies Record<string, (choice: Choice, database: Database) => Action | undefined>

export const folderKinds = Object.keys(folderOperations)

/**
 * Runs the steps on the folder, in a small cluster of their own: the other steps remove nodes, after which a database
 * waits for good.
 */
export function runFolderSteps(plan: ClusterPlan, options: Pick<RunOptions, "log">): Run<Figures> {
  let database: Database | undefined
  const operations = Object.entries(folderOperations).map(([kind, aim]) => {
    const pick = (choice: Choice) => {
      database?.insert()
      return database && aim(choice, database)
    }
    return [kind, { weight: 1, pick }] as const
  })
  return runPlan(
    { ...plan, managers: Math.min(plan.managers, 3), workers: 1, spares: 0, network: {} },
    {
      ...options,
      operations: Object.fromEntries(operations),
      checkers: [],
      checks: [{ name: "rows", watch: () => ({ event: () => database?.check() }) }],
      setup(cluster) {
        database = new Database(cluster)
      },
      settle: () => database?.settle(),
    },
  )
}
