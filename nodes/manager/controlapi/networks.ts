import * as Result from "effect/Result"
import { type Answer, type ApiError, refuseRpc, rpcError } from "../../../core/errors.ts"
import { newId } from "../../../core/id.ts"
import type { Network, NetworkCreate } from "../../../core/model/network.ts"
import type { ApiNetwork } from "../../../core/model/responses.ts"
import { isAtMost } from "../../../core/model/task.ts"
import type { Reader } from "../../../core/store/reader.ts"
import { each, type Work } from "../../../core/work.ts"
import { ingressNetwork } from "../../../scheduler/allocator/allocation.ts"
import { publishesThroughIngress } from "../../../scheduler/allocator/ports.ts"
import type { NetworkRecord } from "../../network/record.ts"
import { NetworkView } from "../../network/view.ts"
import { collectRecords } from "../dispatcher/network-records.ts"
import type { ControlContext } from "./context.ts"
import { sortedById } from "./filters.ts"
import { type Listing, listing } from "./listing.ts"
import { networkFilterError, swarmNetworkMatches } from "./network-filters.ts"
import { endpointsOn, networkDetails } from "./network-services.ts"
import { renderNetwork, renderNetworkStatus } from "./render-network.ts"
import type { ControlRequest, Filters } from "./request.ts"
import { byName, resolve } from "./resolve.ts"
import { subnetWarning } from "./subnet-warning.ts"
import { nameTaken, networkSpecError } from "./validate-network.ts"

export function listNetworks({ tx }: ControlContext, filters: Filters): Answer<Listing<ApiNetwork>> {
  const error = networkFilterError(filters)
  if (error) return Result.fail(error)
  const objects = tx.all("networks")
  return Result.succeed(
    listing({ reader: tx, objects, matches: (one) => matches(one, filters), render: renderNetwork }),
  )
}

/** Swarm networks in the form of GET /networks, filtered. */
export const swarmNetworks = (networks: ReadonlyArray<Network>, filters: Filters): ReadonlyArray<ApiNetwork> =>
  sortedById(networks.filter((network) => matches(network, filters))).map(renderNetwork)

const matches = ({ ID, Spec: { Name, Driver, Labels } }: Network, filters: Filters): boolean =>
  swarmNetworkMatches({ Name, Id: ID, Driver: Driver || "overlay", Scope: "swarm", Labels: Labels ?? {} }, filters)

export function* inspectNetwork(
  { tx }: ControlContext,
  { name, node, verbose = false, usage }: Extract<ControlRequest, { readonly op: "network.inspect" }>,
): Work<Answer<ApiNetwork>> {
  const found = resolve(tx, "networks", name)
  if (Result.isFailure(found)) return Result.fail(found.failure)
  const network = found.success
  const Containers = node === undefined ? null : endpointsOn(tx, network, node)
  // A node shows peers and services only for networks that it is on.
  const hasDetails = node === undefined ? verbose : Containers !== null
  const records = usage || hasDetails ? yield* collectRecords(tx, network.ID) : []
  const Status = usage && renderNetworkStatus(network.Allocation?.IPAM, records.flatMap(addressIn))
  const shown = { ...renderNetwork(network), Containers, ...(Status && { Status }) }
  if (!hasDetails) return Result.succeed(shown)
  const view = new NetworkView()
  const needed = verbose ? records : records.filter(({ kind }) => kind !== "endpoint")
  yield* each(needed, (record) => view.apply({ leave: [], drop: [], put: [record] }))
  return Result.succeed({ ...shown, ...networkDetails(view, network, verbose) })
}

const addressIn = (record: NetworkRecord): string | ReadonlyArray<string> =>
  record.kind === "network" ? [] : record.kind === "service" ? (record.virtualIp ?? []) : record.address

export interface NetworkCreated {
  readonly Id: string
  readonly Warning: string
}

/** Creates a swarm network. The allocator assigns its subnet in the same cycle. */
export function createNetwork(context: ControlContext, asked: NetworkCreate): Answer<NetworkCreated> {
  const spec = { ...asked, Driver: asked.Driver || "overlay" }
  const error = networkSpecError(context.tx, spec)
  if (error) return Result.fail(error)
  if (byName(context.tx, "networks", spec.Name).length > 0) {
    return Result.fail(nameTaken(spec.Name))
  }
  const ingress = spec.Ingress ? ingressNetwork(context.tx) : undefined
  if (ingress) return refuseRpc("AlreadyExists", `ingress network (${ingress.ID}) is already present`)
  const network = context.tx.create("networks", {
    ID: newId(context.random),
    Spec: storedSpec(spec),
    // Node-local networks need no allocation.
    ...(spec.Driver !== "overlay" && { DriverState: { Name: spec.Driver } }),
  })
  return Result.succeed({ Id: network.ID, Warning: subnetWarning(context.tx, spec) })
}

/** The spec to store, without CheckDuplicate and Scope, which are about the request and not the network. */
function storedSpec({ CheckDuplicate: _, Scope: __, ...spec }: NetworkCreate): NetworkCreate {
  return { ...spec, Labels: spec.Labels ?? {} }
}

export function removeNetwork(context: ControlContext, name: string): Answer<null> {
  const found = resolve(context.tx, "networks", name)
  if (Result.isFailure(found)) return Result.fail(found.failure)
  const network = found.success
  const error = network.Spec.Ingress ? ingressNeedError(context.tx) : attachmentError(context.tx, network.ID)
  if (error) return Result.fail(error)
  context.tx.delete("networks", network.ID)
  return Result.succeed(null)
}

function attachmentError(reader: Reader, id: string): ApiError | undefined {
  const [service] = reader.find("services", "network", id)
  if (service) return rpcError("FailedPrecondition", `network ${id} is in use by service ${service.ID}`)
  for (const task of reader.find("tasks", "network", id)) {
    const isAlive = isAtMost(task.DesiredState, "running") && isAtMost(task.Status.State, "running")
    if (isAlive) return rpcError("FailedPrecondition", `network ${id} is in use by task ${task.ID}`)
  }
  const [container] = reader.find("attachments", "network", id)
  return container && rpcError("FailedPrecondition", `network ${id} is in use by task ${container.ID}`)
}

function ingressNeedError(reader: Reader): ApiError | undefined {
  for (const service of reader.all("services")) {
    if (publishesThroughIngress(service.Spec.EndpointSpec)) {
      return rpcError(
        "FailedPrecondition",
        `ingress network cannot be removed because service ${service.ID} depends on it`,
      )
    }
  }
  return undefined
}
