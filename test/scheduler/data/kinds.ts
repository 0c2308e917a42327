// Every kind of mount, as the service "db" has it at /data.

import type { Mount } from "../../../core/model/container-spec.ts"
import { sharedPathLabel } from "../../../core/model/data/kept-volumes.ts"
import { filesLabel } from "../../../core/model/data/project-files.ts"
import type { MountKind } from "../../../core/model/mounts.ts"
import { namespaceLabel } from "../../../core/model/stack.ts"

export interface Setting {
  /** Deployed with `stack deploy`, which adds no labels. Otherwise with `drydock deploy`. */
  readonly isOfStack?: true
  /** The service's `volumes`, as in a compose file. */
  readonly volumes?: ReadonlyArray<string | object>
  /** The same with other data at that place. Absent: the volume "other". */
  readonly swapped?: ReadonlyArray<string | object>
  /** The options of the volume "data". */
  readonly volume?: object
  readonly labels?: Readonly<Record<string, string>>
  readonly image?: string
  readonly constraints?: ReadonlyArray<string>
  /** What a deploy makes of a project's path. */
  readonly shipped?: Mount
  /** The image declares the volume. */
  readonly isDeclared?: true
  /** The service "peer" writes to the same volume. */
  readonly hasPeer?: true
}

const named = ["data:/data"]
const files = { [filesLabel]: "drydock.local/shop/files:1" }
const inSubpath = (subpath: string) => [{ type: "volume", source: "data", target: "/data", volume: { subpath } }]

export const kinds = {
  "a named volume": { volumes: named },
  "a stack's volume without a label": { isOfStack: true, volumes: named },
  "a volume that stays": { volumes: named, labels: { "drydock.volume": "stay" } },
  "a per-node volume": { volumes: named, labels: { "drydock.volume": "per-node" } },
  "a shared volume": { volumes: named, hasPeer: true },
  "a subpath": { volumes: inSubpath("old"), swapped: inSubpath("new") },
  "a network driver's volume": { volumes: named, volume: { driver_opts: { type: "nfs", device: ":/data" } } },
  "an anonymous volume": { volumes: ["/data"] },
  "a stack's anonymous volume": { isOfStack: true, volumes: ["/data"] },
  "an image's VOLUME": { isDeclared: true },
  "shipped files": { shipped: { Type: "volume", Target: "/data", ReadOnly: true, VolumeOptions: { Labels: files } } },
  "writable shipped files": {
    shipped: {
      Type: "volume",
      Target: "/data",
      VolumeOptions: { Labels: { ...files, [sharedPathLabel]: "shop_site", [namespaceLabel]: "shop" } },
    },
  },
  "a host folder": { volumes: ["/srv/data:/data"] },
  "a read-only host folder": { volumes: ["/srv/data:/data:ro"] },
  "a host folder with a hostname constraint": { volumes: ["/srv/data:/data"], constraints: ["node.hostname==node1"] },
  "a host folder in the long syntax": { volumes: [{ type: "bind", source: "/srv/data", target: "/data" }] },
  "a database's folder in the long syntax": {
    volumes: [{ type: "bind", source: "/srv/data", target: "/data" }],
    image: "redis:7",
  },
  "a volume with o: bind": {
    volumes: named,
    volume: { driver_opts: { type: "none", o: "bind", device: "/srv/data" } },
  },
  "a stack's host folder": { isOfStack: true, volumes: ["/srv/data:/data"] },
  "a system path": { volumes: ["/etc/localtime:/data"], swapped: ["/etc/timezone:/data"] },
  "a socket": { volumes: ["/var/run/docker.sock:/data"], swapped: ["/run/docker.sock:/data"] },
  "a tmpfs": { volumes: [{ type: "tmpfs", target: "/data" }], swapped: [] },
} as const satisfies Record<string, Setting>

export type Kind = keyof typeof kinds

/** A new kind in the model does not compile without a row. */
export const rowOf: Readonly<Record<MountKind, Kind>> = {
  named: "a named volume",
  anchor: "a host folder",
  anonymous: "an anonymous volume",
  driver: "a network driver's volume",
  path: "writable shipped files",
  files: "shipped files",
  host: "a stack's host folder",
  system: "a system path",
  tmpfs: "a tmpfs",
}
