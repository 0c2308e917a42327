import type { ServiceSpec } from "../../core/model/service.ts"
import type { ClusterStore } from "../../core/store/store.ts"
import type { ControlRequest } from "../../nodes/manager/controlapi/request.ts"
import type { Input, InputCallbacks } from "../cluster/input.ts"
import { digestOf } from "./digest.ts"
import { LiveSession, SessionLog } from "./live-session.ts"
import { Sequel } from "./replay.ts"
import type { Run } from "./run.ts"

/**
 * What the users of another release did, done again at the same times. This release draws other IDs, so inputs that name objects by them are made to
 * name what is in their place here. Undefined: that is not to be found out.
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
  constructor(options: Run["options"]) {
    super({ ...options, log: new SessionLog(Number.POSITIVE_INFINITY) })
  }

  override apply(input: Input, callbacks?: InputCallbacks): boolean {
    const store = this.cluster.world.bestStore()
    const isRequest = input.type === "request" && store !== undefined
    return super.apply(isRequest ? { ...input, request: translated(input.request, store) } : input, callbacks)
  }
}

/** IDs of the swarm's objects. */
const isId = (text: string): boolean => /^[0-9a-z]{25}$/.test(text)

function translated(request: ControlRequest, store: ClusterStore): ControlRequest {
  switch (request.op) {
    case "service.update": {
      const found = byName(store, "services", request.name, request.spec.Name)
      return {
        ...request,
        name: found.ID,
        version: found.Version.Index,
        spec: withOwnNetworks(request.spec, found.Spec),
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
      return { ...request, spec: withOwnNetworks(request.spec, undefined) }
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

/** A client sends the networks back that it was shown, by their IDs and in their order. */
function withOwnNetworks(spec: ServiceSpec, present: ServiceSpec | undefined): ServiceSpec {
  const { Networks } = spec.TaskTemplate
  const own = present?.TaskTemplate.Networks
  const translate = (one: NonNullable<typeof Networks>[number], at: number) => {
    if (!isId(one.Target ?? "")) return one
    const Target = own?.length === Networks?.length ? own?.[at]?.Target : undefined
    if (Target === undefined) throw new UnknownObject()
    return { ...one, Target }
  }
  return Networks ? { ...spec, TaskTemplate: { ...spec.TaskTemplate, Networks: Networks.map(translate) } } : spec
}
