import * as Effect from "effect/Effect"
import * as Predicate from "effect/Predicate"
import { atLeast } from "../../../core/api-version.ts"
import { type ApiError, apiError } from "../../../core/errors.ts"
import { jobActions } from "../../../core/model/job-runs.ts"
import { serviceNetworks } from "../../../core/model/network.ts"
import { ServiceSpec } from "../../../core/model/service.ts"
import type { NetworkAttachmentConfig } from "../../../core/model/task-spec.ts"
import type { Gateway, LocalNetwork } from "../backend.ts"
import { actorOf, ask, list } from "../control-request.ts"
import { objectAt } from "../http/json.ts"
import { parseVersion } from "../http/object-version.ts"
import { ApiLevel } from "../http/protocol-version.ts"
import { json, nothing } from "../http/reply.ts"
import { type Call, fromAnswer, type Route, route } from "../http/route.ts"

/** The routes of /services, and those that control jobs under /drydock/jobs. */
export const serviceRoutes = (gateway: Gateway): ReadonlyArray<Route> => [
  ...jobActions.map((action) =>
    route("POST", `/drydock/jobs/:name/${action}`, (call) =>
      Effect.map(ask(gateway, { op: "job.control", name: call.param("name"), action }), (answer) => json(answer)),
    ),
  ),
  route("GET", "/services", (call) =>
    Effect.gen(function* () {
      const filters = yield* fromAnswer(call.filters())
      const status = atLeast(yield* ApiLevel, "1.41") && (yield* fromAnswer(call.bool("status")))
      return yield* list(gateway, { op: "service.list", filters, status })
    }),
  ),
  route("POST", "/services/create", (call) =>
    Effect.gen(function* () {
      const { spec, warnings } = yield* specOf(gateway, call)
      return json(
        warned(yield* ask(gateway, { op: "service.create", spec, by: actorOf(gateway, call) }), warnings),
        201,
      )
    }),
  ),
  route("GET", "/services/:name", (call) =>
    Effect.gen(function* () {
      const insertDefaults = yield* fromAnswer(call.bool("insertDefaults"))
      return json(yield* ask(gateway, { op: "service.inspect", name: call.param("name"), insertDefaults }))
    }),
  ),
  route("POST", "/services/:name/update", (call) => update(gateway, call)),
  route("DELETE", "/services/:name", (call) =>
    Effect.as(ask(gateway, { op: "service.remove", name: call.param("name"), by: actorOf(gateway, call) }), nothing()),
  ),
]

const update = Effect.fnUntraced(function* (gateway: Gateway, call: Call) {
  const { spec, warnings } = yield* specOf(gateway, call)
  const version = yield* fromAnswer(parseVersion("service", call.query("version") ?? ""))
  const wanted = call.query("rollback") ?? ""
  if (!["", "none", "previous"].includes(wanted)) {
    return yield* Effect.fail(apiError(500, `unrecognized rollback option ${wanted}`))
  }
  const rollback = wanted === "previous"
  const authFrom = call.query("registryAuthFrom") || "spec"
  if (authFrom !== "spec" && authFrom !== "previous-spec") {
    return yield* Effect.fail(apiError(500, "unsupported registryAuthFrom value"))
  }
  const name = call.param("name")
  return json(
    warned(
      yield* ask(gateway, {
        op: "service.update",
        name,
        version,
        spec,
        rollback,
        authFrom,
        by: actorOf(gateway, call),
      }),
      warnings,
    ),
  )
})

const specOf = Effect.fnUntraced(function* (gateway: Gateway, call: Call) {
  const { value, unknown } = yield* call.read(ServiceSpec)
  const targets = [...(value.TaskTemplate.Networks ?? []), ...(value.Networks ?? [])].map(({ Target = "" }) => Target)
  const locals = gateway.localNetworks ? yield* gateway.localNetworks(targets) : gateway.local().networks
  const resolved = yield* withoutLocalIds(value, locals)
  return {
    spec: withRegistryAuth(resolved, call.header("x-registry-auth")),
    warnings: unknown.map((path) => `${path} is not supported and was ignored`),
  }
})

/** Adds warnings to a response. Clients print them. */
function warned(answer: unknown, more: ReadonlyArray<string>): unknown {
  if (more.length === 0 || !Predicate.isObject(answer)) return answer
  const { Warnings } = objectAt(answer)
  return { ...answer, Warnings: [...(Array.isArray(Warnings) ? Warnings : []), ...more] }
}

/** Stores the registry credentials from the X-Registry-Auth header in the spec, replacing any in the body. */
export function withRegistryAuth(spec: ServiceSpec, auth: string | undefined): ServiceSpec {
  const { ContainerSpec } = spec.TaskTemplate
  if (ContainerSpec === undefined) return spec
  const { PullOptions: _, ...rest } = ContainerSpec
  const container = auth ? { ...rest, PullOptions: { RegistryAuth: auth } } : rest
  return { ...spec, TaskTemplate: { ...spec.TaskTemplate, ContainerSpec: container } }
}

/**
 * Replaces references to local networks in a spec, because the cluster does not know their IDs. Predefined ones are
 * referred to by name, and others are refused.
 */
const withoutLocalIds = Effect.fnUntraced(function* (spec: ServiceSpec, locals: ReadonlyArray<LocalNetwork>) {
  const named = (attachments: ReadonlyArray<NetworkAttachmentConfig>) =>
    Effect.forEach(attachments, (attachment) => {
      const local = locals.find(({ Id, Name }) => Id === attachment.Target || Name === attachment.Target)
      if (!local) return Effect.succeed(attachment)
      return serviceNetworks.includes(local.Name)
        ? Effect.succeed({ ...attachment, Target: local.Name })
        : Effect.fail(notForServices(local.Name))
    })
  const { Networks } = spec
  const TaskTemplate = spec.TaskTemplate.Networks
    ? { ...spec.TaskTemplate, Networks: yield* named(spec.TaskTemplate.Networks) }
    : spec.TaskTemplate
  return { ...spec, TaskTemplate, ...(Networks && { Networks: yield* named(Networks) }) }
})

const notForServices = (name: string): ApiError =>
  name === "none"
    ? apiError(404, "could not find the corresponding predefined swarm network: network none not found")
    : apiError(
        403,
        `The network ${name} cannot be used with services. Only networks scoped to the swarm can be used, such as those created with the overlay driver.`,
      )
