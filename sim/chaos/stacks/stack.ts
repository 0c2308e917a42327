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

/** The services whose tasks have nothing to wait for: one without mounts, a cache, and replicas that share a name. */
export const withoutData: ReadonlyArray<ServiceSpec> = [
  service("web", 2, sleeper),
  service("cache", 1, { Image: "redis:7" }),
  service("workers", 2, { ...sleeper, Mounts: [volume("shop_scratch", "/scratch")] }),
]

export const stackOf = (layout: Layout): ReadonlyArray<ServiceSpec> => [
  database(layout),
  service("app", 1, { ...sleeper, Mounts: [volume("shop_uploads", uploads)] }),
  // A replica set, with a volume of one name on each member's node.
  service("set", 3, { Image: serverImage, Env: ["POSTGRES_PASSWORD=x"], Mounts: [volume("shop_set", dataTarget)] }),
  ...withoutData,
]
