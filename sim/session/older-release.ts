import type { ServiceSpec } from "../../core/model/service.ts"
import type { ClusterStore } from "../../core/store/store.ts"
import type { ControlRequest } from "../../nodes/manager/controlapi/request.ts"
import { readerOf } from "../../nodes/manager/reads.ts"
import type { Input, InputCallbacks } from "../world/input.ts"
import { digestOf } from "./digest.ts"
import { LiveSession, SessionLog } from "./live-session.ts"
import { Sequel } from "./replay.ts"
import type { Run } from "./run.ts"

/**
 * Replays the requests of another release's recording at the same times. This release generates other IDs, so requests are
 * changed to name the corresponding objects. Undefined if a change names an object that cannot be identified.
 */
export function redone({ options, entries, end, ...rest }: Run): Run | undefined {
  const session = new OtherRelease(options)
  const last = end ?? entries.at(-1)
  try {
    if (last) {
      const sequel = new Sequel(session, entries)
      // Another release takes about as many events. Far more mean that the times are wrong, and might never be reached.
      const events_max = 10 * last.event + 10_000
      while (sequel.runNext(last.at)) if (session.moment.event > events_max) return undefined
      sequel.runUntil(last.at)
    }
  } catch (error) {
    if (error instanceof UnknownObject) return undefined
    throw error
  }
  return {
    ...rest,
    options,
    entries: session.log.entries,
    end: { ...session.moment, digest: digestOf(session.cluster) },
  }
}

class UnknownObject extends Error {
  override readonly name = "UnknownObject"
}

class OtherRelease extends LiveSession {
  /** The networks that were inspected since the last change. This is how a client turns `--network NAME` into an ID. */
  #inspected: string[] = []

  constructor(options: Run["options"]) {
    super({ ...options, log: new SessionLog(Number.POSITIVE_INFINITY) })
  }

  override apply(input: Input, callbacks?: InputCallbacks): boolean {
    const store = this.cluster.world.bestStore()
    if (input.type !== "request" || store === undefined) return super.apply(input, callbacks)
    const { request } = input
    if (request.op === "network.inspect") this.#inspected.push(request.name)
    // A read changes nothing, so the run is the same if it finds no object.
    if (readerOf(request) !== undefined) return super.apply(input, callbacks)
    return super.apply({ ...input, request: translated(request, store, this.#inspected.splice(0)) }, callbacks)
  }
}

/** Whether a text has the form of the ID of a swarm's object. */
const isId = (text: string): boolean => /^[0-9a-z]{25}$/.test(text)

function translated(request: ControlRequest, store: ClusterStore, inspected: readonly string[]): ControlRequest {
  switch (request.op) {
    case "service.update": {
      const found = byName(store, "services", request.name, request.spec.Name)
      // A client sends back the networks that it was shown, in their order.
      const networks = found.Spec.TaskTemplate.Networks?.map(({ Target = "" }) => Target) ?? []
      return {
        ...request,
        name: found.ID,
        version: found.Version.Index,
        spec: withOwnFiles(withOwnNetworks(request.spec, networks, store), store),
      }
    }
    case "secret.update":
    case "config.update": {
      const found = byName(
        store,
        request.op === "secret.update" ? "secrets" : "configs",
        request.name,
        request.spec.Name,
      )
      return { ...request, name: found.ID, version: found.Version.Index }
    }
    case "node.update": {
      const found = store.get("nodes", request.name)
      if (found === undefined) throw new UnknownObject()
      return { ...request, version: found.Version.Index }
    }
    case "service.create":
      return { ...request, spec: withOwnFiles(withOwnNetworks(request.spec, inspected, store), store) }
    default:
      if ("name" in request && isId(request.name) && !isThere(store, request.name)) throw new UnknownObject()
      return request
  }
}

const tables = ["nodes", "services", "tasks", "networks", "secrets", "configs"] as const

const isThere = (store: ClusterStore, id: string): boolean => tables.some((table) => store.get(table, id) !== undefined)

function byName<T extends "services" | "secrets" | "configs">(store: ClusterStore, table: T, id: string, name: string) {
  const found = store.get(table, id) ?? [...store.all(table)].find((one) => one.Spec.Name === name)
  if (found === undefined) throw new UnknownObject()
  return found
}

/** Replaces unknown network IDs by the `candidates` at their positions, if there is one candidate for each network. */
function withOwnNetworks(spec: ServiceSpec, candidates: readonly string[], store: ClusterStore): ServiceSpec {
  const Networks = spec.TaskTemplate.Networks?.map((network, at, all) => {
    const { Target = "" } = network
    if (!isId(Target) || store.get("networks", Target) !== undefined) return network
    const candidate = candidates.length === all.length ? candidates[at] : undefined
    if (candidate === undefined || (isId(candidate) && !isThere(store, candidate))) throw new UnknownObject()
    return { ...network, Target: candidate }
  })
  return Networks ? { ...spec, TaskTemplate: { ...spec.TaskTemplate, Networks } } : spec
}

/**
 * Replaces the IDs in references to secrets and configs, by the names beside them. A name that does not exist is left
 * for the manager to refuse.
 */
function withOwnFiles(spec: ServiceSpec, store: ClusterStore): ServiceSpec {
  const container = spec.TaskTemplate.ContainerSpec
  if (container === undefined) return spec
  const idOf = (table: "secrets" | "configs", name: string | undefined): string | undefined =>
    [...store.all(table)].find(({ Spec }) => Spec.Name === name)?.ID
  const Secrets = container.Secrets?.map((one) => ({
    ...one,
    SecretID: idOf("secrets", one.SecretName) ?? one.SecretID,
  }))
  const Configs = container.Configs?.map((one) => ({
    ...one,
    ConfigID: idOf("configs", one.ConfigName) ?? one.ConfigID,
  }))
  const ContainerSpec = { ...container, ...(Secrets && { Secrets }), ...(Configs && { Configs }) }
  return { ...spec, TaskTemplate: { ...spec.TaskTemplate, ContainerSpec } }
}
