import type { ServiceSpec } from "../../../core/model/service.ts"

export interface Site {
  readonly name: string
  readonly port: number
  readonly replicas: number | "global"
  readonly hasVolume?: true
  /** The only host on which the site may run. */
  readonly host?: string
}

/** A service for each fate that a task can have on a node that is down. */
export const sites: ReadonlyArray<Site> = [
  { name: "pinned", port: 8081, replicas: 1, hasVolume: true, host: "worker1" },
  { name: "writer", port: 8082, replicas: 1, hasVolume: true },
  { name: "single", port: 8083, replicas: 1 },
  { name: "pair", port: 8084, replicas: 2 },
  { name: "everywhere", port: 8085, replicas: "global" },
]

export const specOfSite = ({ name, port, replicas, hasVolume, host }: Site): ServiceSpec => ({
  Name: name,
  Mode: replicas === "global" ? { Global: {} } : { Replicated: { Replicas: replicas } },
  TaskTemplate: {
    ContainerSpec: {
      Image: "site:1",
      ...(hasVolume && { Mounts: [{ Type: "volume", Source: name, Target: "/data" }] }),
    },
    ...(host && { Placement: { Constraints: [`node.hostname==${host}`] } }),
  },
  EndpointSpec: { Ports: [{ PublishedPort: port, TargetPort: 80 }] },
})
