import { limits } from "../../../core/limits.ts"
import type { ContainerSpec } from "../../../core/model/container-spec.ts"
import type { PortConfig } from "../../../core/model/endpoint.ts"
import type { ServiceSpec } from "../../../core/model/service.ts"
import { type Choice, nth } from "../../../sim/actions/cluster-row.ts"
import type { Action } from "../../../sim/actions/table.ts"
import type { Operations } from "../../../sim/chaos/cluster/operation.ts"
import type { Cluster } from "../../../sim/cluster/cluster.ts"
import type { World } from "../../../sim/world/world.ts"

const network = "front"
const largeName = (n: number): string => `large${n % 3}`
const times = <Item>(count: number, item: (at: number) => Item): Array<Item> =>
  Array.from({ length: count }, (_, at) => item(at))

/** Creates what the operations refer to. */
export function prepareInputs(cluster: Cluster): void {
  for (const n of [1, 2, 3]) cluster.createConfig(`list${n}`, String(n).repeat(limits.configBytes - 1))
  cluster.createSecret("keys", "k".repeat(limits.secretBytes - 1))
  cluster.request({ op: "network.create", spec: { Name: network, Driver: "overlay", Attachable: true } })
}

/** Creates a large service. All its replicas are on one host, so that they share a link. */
function create({ n, m, host }: Choice, container: Partial<ContainerSpec>, Ports?: ReadonlyArray<PortConfig>): Action {
  const spec: ServiceSpec = {
    Name: largeName(n),
    Mode: { Replicated: { Replicas: Ports ? 1 : (nth([10, 20, 45], m) ?? 1) } },
    TaskTemplate: {
      ContainerSpec: { Image: "nginx:1.0", ...container },
      Placement: { Constraints: [`node.hostname==${host}`] },
    },
    UpdateConfig: { Parallelism: 10 },
    ...(Ports && { EndpointSpec: { Ports } }),
  }
  return { do: "request", request: { op: "service.create", spec } }
}

function largeFiles(world: World): Partial<ContainerSpec> {
  const store = world.bestStore()
  const fileOf = (Name: string) => ({ Name, UID: "0", GID: "0", Mode: 0o444 })
  return {
    Configs: [...(store?.all("configs") ?? [])]
      .slice(-3)
      .map(({ ID, Spec }) => ({ ConfigID: ID, ConfigName: Spec.Name, File: fileOf(Spec.Name) })),
    Secrets: [...(store?.all("secrets") ?? [])].map(({ ID, Spec }) => ({
      SecretID: ID,
      SecretName: Spec.Name,
      File: fileOf(Spec.Name),
    })),
  }
}

const hostPorts = ({ n, m }: Choice): ReadonlyArray<PortConfig> =>
  times(nth([1_001, 3_000, 1], m) ?? 1, (at) => ({
    ...(m % 3 === 2 && { Name: "media\n".repeat(100) }),
    Protocol: "udp",
    TargetPort: 10_000 + at,
    PublishedPort: 10_000 * (1 + (n % 3)) + at,
    PublishMode: "host",
  }))

function addReplicas({ world, n }: Choice): Action | undefined {
  const spec = world.bestStore()?.find("services", "name", largeName(n))[0]?.Spec
  if (spec === undefined || spec.EndpointSpec?.Ports) return undefined
  return { do: "scale", service: spec.Name, replicas: (spec.Mode?.Replicated?.Replicas ?? 0) + 10 }
}

const createConfigs = ({ world, n, m }: Choice): ReadonlyArray<Action> =>
  times(3, (at) => ({
    do: "request",
    at: nth(world.managers, n)?.name,
    request: { op: "config.create", spec: { Name: `list${m}-${at}`, Data: "YWJj".repeat(limits.configBytes / 3) } },
  }))

/**
 * Attaches containers to the network: one with a typo in its address, one with an alias for each of many sites, or many
 * with long aliases.
 */
function attach({ host, n, m }: Choice): Action {
  const container = (at: number, names: ReadonlyArray<string>) => ({
    id: `${n}x${at}`.padStart(25, "0"),
    network,
    names,
  })
  const variants = [
    [{ ...container(0, ["typo"]), address: "10.0.1,5" }],
    [
      container(
        0,
        times(35, (site) => `site${site}.example`),
      ),
    ],
    times(50, (at) =>
      container(
        at,
        times(limits.namesPerAttachment, (site) => `${at}-${site}`.padEnd(256, "例")),
      ),
    ),
  ]
  return { do: "attach", host, attachments: nth(variants, m) ?? [] }
}

const slowLinks = ({ world, host, m }: Choice): ReadonlyArray<Action> =>
  world.hosts
    .filter(({ name }) => name !== host)
    .map(({ name }) => ({ do: "link", host, other: name, bandwidth: nth([2e6, 2e6, 10e6], m) ?? 0 }))

/** What users may do with the largest inputs that the API accepts. None of it is a fault. */
export const sizeOperations: Operations = {
  "mount large files": { weight: 3, pick: (choice) => create(choice, largeFiles(choice.world)) },
  "set large labels": {
    weight: 2,
    pick: (choice) => create(choice, { Labels: { rules: "ü".repeat(0.45 * limits.specBytes) } }),
  },
  "publish host ports": { weight: 2, pick: (choice) => create(choice, {}, hostPorts(choice)) },
  "add ten replicas": { weight: 3, pick: addReplicas },
  "update a large service": { weight: 2, pick: ({ n }) => ({ do: "force-update", service: largeName(n) }) },
  "remove a large service": { weight: 1, pick: ({ n }) => ({ do: "remove-service", service: largeName(n) }) },
  "create three configs": { weight: 2, pick: createConfigs },
  "attach containers": { weight: 2, pick: attach },
  "slow a host's links": { weight: 4, pick: slowLinks },
}
