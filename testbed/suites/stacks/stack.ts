// A stack without any of Drydock's labels, whose services are created one by one, as `docker stack deploy` does.

import type { Mount } from "../../../core/model/container-spec.ts"
import type { ServiceSpec } from "../../../core/model/service.ts"
import { dataTarget, serverImage } from "../writers/project.ts"

/** The ways in which a stack's file keeps the data of a Postgres. */
export const storages = ["volume", "pinned volume", "host folder", "share", "unnamed volume"] as const

/** What differs between the stacks of two runs. */
export interface Layout {
  readonly storage: (typeof storages)[number]
  readonly order: "start-first" | "stop-first"
  /** Whether the services reserve memory and host ports. */
  readonly reserves: boolean
  /** Whether the stack has two writers of one volume that cannot share a node. */
  readonly hasWritersApart: boolean
}

const nfs = { Name: "local", Options: { type: "nfs", o: "addr=192.0.2.9,rw", device: ":/export/db" } }

const volume = (Source: string, Target: string): Mount => ({ Type: "volume", Source, Target })

const mounts: Readonly<Record<Layout["storage"], ReadonlyArray<Mount>>> = {
  volume: [volume("shop_rows", dataTarget)],
  "pinned volume": [volume("shop_rows", dataTarget)],
  "host folder": [{ Type: "bind", Source: "/srv/db", Target: dataTarget }],
  share: [{ ...volume("shop_rows", dataTarget), VolumeOptions: { DriverConfig: nfs } }],
  "unnamed volume": [{ Type: "volume", Target: dataTarget }],
}

function service(
  name: string,
  Replicas: number,
  ContainerSpec: NonNullable<ServiceSpec["TaskTemplate"]["ContainerSpec"]>,
): ServiceSpec {
  return {
    Name: `shop_${name}`,
    Labels: { "com.docker.stack.namespace": "shop" },
    TaskTemplate: { ContainerSpec },
    Mode: { Replicated: { Replicas } },
  }
}

export const reserving = (spec: ServiceSpec, memory_GiB: number): ServiceSpec => ({
  ...spec,
  TaskTemplate: { ...spec.TaskTemplate, Resources: { Reservations: { MemoryBytes: memory_GiB * 2 ** 30 } } },
})

const onHostPort = (spec: ServiceSpec, PublishedPort = 8080): ServiceSpec => ({
  ...spec,
  EndpointSpec: { Ports: [{ Protocol: "tcp", TargetPort: 80, PublishedPort, PublishMode: "host" }] },
})

/** The database. `Args` are those of a renamed one, which has a flag more. */
export function database({ storage, order }: Layout, name = "db", Args: ReadonlyArray<string> = []): ServiceSpec {
  const spec = service(name, 1, { Image: serverImage, Env: ["POSTGRES_PASSWORD=x"], Args, Mounts: mounts[storage] })
  const Placement = { Constraints: storage === "pinned volume" ? ["node.hostname==worker1"] : [] }
  return {
    ...spec,
    TaskTemplate: { ...spec.TaskTemplate, Placement },
    UpdateConfig: { Parallelism: 1, MaxFailureRatio: 0, Order: order },
  }
}

export const uploads = "/uploads"

const sleeper = { Image: "alpine:3", Args: ["sleep", "infinity"], Init: true }

const web = service("web", 2, sleeper)
const edge = service("edge", 2, sleeper)
const cache = service("cache", 1, { Image: "redis:7" })
const workers = service("workers", 2, { ...sleeper, Mounts: [volume("shop_scratch", "/scratch")] })

export const logs = "/logs"

/** Two services that write to one volume, and that a host port keeps on different nodes. */
export const writersApart: ReadonlyArray<ServiceSpec> = ["inbound", "outbound"].map((name) =>
  onHostPort(
    service(name, 1, { ...sleeper, Args: ["sleep", `${name.length}d`], Mounts: [volume("shop_logs", logs)] }),
    2525,
  ),
)

/** The services whose tasks have nothing to wait for: those without mounts, a cache, and replicas that share a name. */
export const withoutData: ReadonlyArray<string> = [web, edge, cache, workers].map(({ Name }) => Name)

/** The services of the stack. Those that reserve memory take at most 24 of the cluster's 32 GiB, unless the app is scaled. */
export function stackOf(layout: Layout): ReadonlyArray<ServiceSpec> {
  const db = database(layout)
  const app = service("app", 1, { ...sleeper, Mounts: [volume("shop_uploads", uploads)] })
  // A replica set, with a volume of one name on each member's node.
  const set = service("set", 3, {
    Image: serverImage,
    Env: ["POSTGRES_PASSWORD=x"],
    Mounts: [volume("shop_set", dataTarget)],
  })
  const others = [cache, workers, ...(layout.hasWritersApart ? writersApart : [])]
  if (!layout.reserves) return [db, app, set, web, edge, ...others]
  const crowd = { ...reserving(web, 2), Mode: { Replicated: { Replicas: 5 } } }
  return [reserving(db, 4), onHostPort(reserving(app, 3)), reserving(set, 1), crowd, onHostPort(edge), ...others]
}

/** The services that an operator adds to the app's volume. Those with one task may run only on `host`. */
export function companions(host: string): ReadonlyArray<ServiceSpec> {
  const mount = volume("shop_uploads", uploads)
  const pinned = (spec: ServiceSpec): ServiceSpec => ({
    ...spec,
    TaskTemplate: { ...spec.TaskTemplate, Placement: { Constraints: [`node.hostname==${host}`] } },
  })
  const reads = { ...sleeper, Mounts: [{ ...mount, ReadOnly: true }] }
  const dump = pinned(service("dump", 1, { ...sleeper, Args: ["true"], Mounts: [mount] }))
  return [
    pinned(service("proxy", 1, reads)),
    { ...dump, TaskTemplate: { ...dump.TaskTemplate, RestartPolicy: { Condition: "none" } } },
    { ...service("shipper", 1, reads), Mode: { Global: {} } },
    { ...service("backup", 1, { ...sleeper, Mounts: [mount] }), Mode: { Global: {} } },
  ]
}
