import { newId } from "../../core/id.ts"
import type { Service, ServiceSpec } from "../../core/model/service.ts"
import { Random } from "../../core/random.ts"
import type { ControlRequest } from "../../nodes/manager/controlapi/request.ts"
import type { AttachmentRequest } from "../../nodes/protocol/dispatcher.ts"
import { checkRequest, checkServiceSpec } from "../cluster/check-request.ts"
import type { World } from "../world/world.ts"
import { type Choice, type ClusterRows, type Draw, draw, nth, type OnHost, type Planned } from "./cluster-row.ts"
import { type Field, field, host, integer, isRecord, listOf, recordOf, text } from "./fields.ts"
import { at, noManager, type Requested, send, updateNode } from "./requests.ts"
import type { Tagged } from "./row.ts"

interface OnService extends Requested {
  readonly service: string
}

/** What an operator does to services, nodes and networks. */
export interface OperatorActions {
  "create-service": Requested & { readonly spec: ServiceSpec }
  "update-service": OnService & { readonly spec: ServiceSpec }
  "force-update": OnService
  scale: OnService & { readonly replicas: number }
  rollback: OnService
  "remove-service": OnService
  drain: OnHost & Requested
  pause: OnHost & Requested
  activate: OnHost & Requested
  /** Sets labels of a node. `null` removes a label. */
  label: OnHost & Requested & { readonly labels: Readonly<Record<string, string | null>> }
  /** Sets which standalone containers of a host are on the swarm's networks. */
  attach: OnHost & { readonly attachments: ReadonlyArray<AttachmentRequest> }
  /** Any request that `cluster.request` takes. */
  request: Requested & { readonly request: ControlRequest }
}

type Action = Tagged<"do", OperatorActions>

const spec: Field = { check: checkServiceSpec }
const labels = field(
  "an object of strings",
  (value) => isRecord(value) && Object.values(value).every((one) => typeof one === "string" || one === null),
)

const withoutNulls = (given: Readonly<Record<string, string | null>>): Record<string, string> =>
  Object.fromEntries(Object.entries(given).flatMap(([key, value]) => (value === null ? [] : [[key, value]])))

const findService = (world: World, name: string): Service | undefined =>
  world.bestStore()?.find("services", "name", name)[0]

function updateService(
  world: World,
  action: OnService,
  change: (service: Service) => ServiceSpec,
  rollback = false,
): Planned {
  if (world.bestStore() === undefined) return noManager
  const service = findService(world, action.service)
  if (service === undefined) return { skipped: `service ${action.service} not found` }
  const { ID: name, Version } = service
  return send(world, action, { op: "service.update", name, version: Version.Index, spec: change(service), rollback })
}

/** A draw of a request. Seeds send it to any manager that is up, even one that is cut off. */
const drawRequest = (weight: number, pick: Draw<Action>["pick"]): Draw<Action> =>
  draw("users", weight, (choice) => {
    const { world, m } = choice
    if (world.bestStore() === undefined) return undefined
    const at = nth(
      world.managers.filter(({ running }) => running),
      m,
    )?.name
    return [pick(choice) ?? []].flat().map((action) => (action.do === "attach" ? action : { ...action, at }))
  })

const pickNode = ({ world, n }: Choice): string => nth([...(world.bestStore()?.all("nodes") ?? [])], n)?.ID ?? ""

function attachmentsOn(world: World, nodeId: string): ReadonlyArray<AttachmentRequest> {
  const stored = world.bestStore()?.find("attachments", "node", nodeId) ?? []
  return stored.map(({ ID, Names, NetworksAttachments }) => ({
    id: ID,
    network: NetworksAttachments[0]?.NetworkID ?? "",
    names: Names,
  }))
}

/**
 * The actions that create a network and, if an attachable one exists already, attach a standalone container to that.
 */
function pickNewNetwork({ world, n, m, network: Name }: Choice): ReadonlyArray<Action> {
  const create: Action = {
    do: "request",
    request: { op: "network.create", spec: { Name, Driver: "overlay", Attachable: true } },
  }
  const store = world.bestStore()
  const network = nth(
    [...(store?.all("networks") ?? [])].filter(({ Spec }) => Spec.Attachable),
    n,
  )
  const host = nth(world.hosts, m)
  if (network === undefined || host === undefined) return [create]
  const id = newId(new Random(`attached ${store?.index} ${host.name}`))
  const attachments = [...attachmentsOn(world, host.nodeId), { id, network: network.ID, names: [`by-hand-${n}`] }]
  return [{ do: "attach", host: host.name, attachments }, create]
}

/** The actions that remove a network, after detaching its standalone containers. */
function pickRemovalOfNetwork({ world, network: name }: Choice): ReadonlyArray<Action> {
  const id = world.bestStore()?.find("networks", "name", name)[0]?.ID
  if (id === undefined) return []
  const detach = world.hosts.map(({ name: host, nodeId }): Action => {
    const attachments = attachmentsOn(world, nodeId).filter(({ network }) => network !== id)
    return { do: "attach", host, attachments }
  })
  return [...detach, { do: "request", request: { op: "network.remove", name: id } }]
}

export const operatorRows: ClusterRows<OperatorActions> = {
  "create-service": {
    fields: { spec, at },
    apply: (action, world) => send(world, action, { op: "service.create", spec: action.spec }),
    draws: { create: drawRequest(3, ({ spec }) => ({ do: "create-service", spec: spec() })) },
  },
  "update-service": {
    fields: { service: text, spec, at },
    apply: (action, world) => updateService(world, action, () => action.spec),
    draws: {
      update: drawRequest(4, ({ world, service, spec }) => {
        const Mode = findService(world, service)?.Spec.Mode ?? {}
        return { do: "update-service", service, spec: { ...spec(), Mode } }
      }),
    },
  },
  "force-update": {
    fields: { service: text, at },
    apply: (action, world) =>
      updateService(world, action, ({ Spec }) => ({
        ...Spec,
        TaskTemplate: { ...Spec.TaskTemplate, ForceUpdate: (Spec.TaskTemplate.ForceUpdate ?? 0) + 1 },
      })),
    describe: ({ service }) => `service update --force ${service}`,
    draws: { force: drawRequest(1, ({ service }) => ({ do: "force-update", service })) },
  },
  scale: {
    fields: { service: text, replicas: integer(0), at },
    apply: (action, world) =>
      updateService(world, action, ({ Spec }) => ({ ...Spec, Mode: { Replicated: { Replicas: action.replicas } } })),
    describe: ({ service, replicas }) => `service scale ${service}=${replicas}`,
    draws: {
      scale: drawRequest(3, ({ world, service, m }) => {
        const found = findService(world, service)
        if (found === undefined || found.Spec.Mode?.Replicated) return { do: "scale", service, replicas: m % 9 }
        return { do: "update-service", service, spec: found.PreviousSpec ?? found.Spec }
      }),
    },
  },
  rollback: {
    fields: { service: text, at },
    apply: (action, world) => updateService(world, action, ({ Spec, PreviousSpec }) => PreviousSpec ?? Spec, true),
    describe: ({ service }) => `service rollback ${service}`,
    draws: { "roll back": drawRequest(1, ({ service }) => ({ do: "rollback", service })) },
  },
  "remove-service": {
    fields: { service: text, at },
    apply: (action, world) => send(world, action, { op: "service.remove", name: action.service }),
    draws: {
      remove: drawRequest(1, ({ world, service }) => {
        const found = findService(world, service)
        return found && { do: "remove-service", service: found.ID }
      }),
    },
  },
  drain: {
    fields: { host, at },
    apply: (action, world) => updateNode(world, action, () => ({ Availability: "drain" })),
    draws: { drain: drawRequest(1, (choice) => ({ do: "drain", host: pickNode(choice) })) },
  },
  pause: {
    fields: { host, at },
    apply: (action, world) => updateNode(world, action, () => ({ Availability: "pause" })),
    draws: { pause: drawRequest(1, (choice) => ({ do: "pause", host: pickNode(choice) })) },
  },
  activate: {
    fields: { host, at },
    apply: (action, world) => updateNode(world, action, () => ({ Availability: "active" })),
    draws: { activate: drawRequest(2, (choice) => ({ do: "activate", host: pickNode(choice) })) },
  },
  label: {
    fields: { host, labels, at },
    apply: (action, world) =>
      updateNode(world, action, ({ Labels }) => ({ Labels: withoutNulls({ ...Labels, ...action.labels }) })),
    describe: ({ host, labels }) => `${host} gets the labels ${JSON.stringify(labels)}`,
    draws: {
      label: drawRequest(1, (choice) => ({
        do: "label",
        host: pickNode(choice),
        labels: { zone: choice.m % 2 === 0 ? "a" : "b" },
      })),
    },
  },
  attach: {
    fields: { host, attachments: listOf(recordOf({ id: text, network: text, names: listOf(text) })) },
    apply: (action) => [{ type: "attach", ...action }],
    describe: ({ host, attachments }) =>
      `standalone containers of ${host} on the swarm's networks: ${attachments.length}`,
  },
  request: {
    fields: { request: { check: checkRequest }, at },
    apply: (action, world) => send(world, action, action.request),
    describe: ({ request }) => `${request.op.replace(".", " ")}${"name" in request ? ` ${request.name}` : ""}`,
    draws: {
      "create network": drawRequest(1, pickNewNetwork),
      "remove network": drawRequest(1, pickRemovalOfNetwork),
      rebalance: drawRequest(2, ({ n, m }) => ({
        do: "request",
        request: { op: "rebalance", moves: 1 + (m % 5), dryRun: n % 4 === 0 },
      })),
    },
  },
}
