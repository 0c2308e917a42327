import * as Effect from "effect/Effect"
import * as Result from "effect/Result"
import { type Answer, refuse } from "../../../core/errors.ts"
import { always, bool, listOf, pointer, readAs, struct, text, texts } from "../../../core/go/json/types.ts"
import { limits } from "../../../core/limits.ts"
import { NetworkCreate } from "../../../core/model/network.ts"
import { ConfigSpec, SecretSpec } from "../../../core/model/secrets-and-configs.ts"
import { ServiceSpec } from "../../../core/model/service.ts"
import { namespaceLabel, stackNameOf, type UsedVariables } from "../../../core/model/stack.ts"
import type { PlanOptions, ReleaseOptions, StackHistory, WantedStack } from "../../protocol/release.ts"
import type { Gateway } from "../backend.ts"
import { actorOf, ask } from "../control-request.ts"
import { withRegistryAuth } from "../docker/services.ts"
import { highestApiVersion } from "../http/protocol-version.ts"
import { json } from "../http/reply.ts"
import { type Call, fromAnswer, type Route, route, tooLarge } from "../http/route.ts"
import { parseCount } from "./history.ts"

/**
 * The routes of /drydock/stacks. A refused release gets status 200 like an accepted one, and the body lists the
 * reasons.
 */
export const stackRoutes = (gateway: Gateway): ReadonlyArray<Route> => [
  route("GET", "/drydock/stacks/:name/releases", (call) =>
    Effect.gen(function* () {
      const [undone, verdicts, waiter] = ["undone", "verdicts", "waiter"].map((name) => call.query(name))
      const history = (yield* ask(gateway, {
        op: "stack.history",
        name: call.param("name"),
        ...(undone !== undefined && { undone: yield* fromAnswer(parseCount("undone", undone)) }),
        ...(verdicts !== undefined && { verdicts: yield* fromAnswer(parseCount("verdicts", verdicts)) }),
        ...(waiter !== undefined && { waiter: yield* fromAnswer(parseCount("waiter", waiter)) }),
        ...(call.flag("failsFast") && { failsFast: true }),
      })) as StackHistory
      // A deploy polls for its own release, and needs no earlier ones.
      const first = yield* fromAnswer(parseCount("from", call.query("from") ?? "1"))
      return json({ ...history, Releases: history.Releases.filter((release) => release.Number >= first) })
    }),
  ),
  route("POST", "/drydock/stacks/:name/releases", (call) =>
    Effect.gen(function* () {
      const { Variables, ...stack } = yield* fromAnswer(readStack(call.param("name"), yield* call.body))
      const names = [...stack.ExternalNetworks, ...stack.Networks.map(({ Name }) => Name)]
      const local = gateway.localNetworks ? yield* gateway.localNetworks(names) : gateway.local().networks
      const variables = Variables ?? variablesInQuery(call)
      const deployed = yield* ask(gateway, {
        op: "stack.deploy",
        stack,
        ...(variables && { variables }),
        prune: call.flag("prune"),
        rotate: call.flag("rotate"),
        keepImages: call.flag("keepImages"),
        ...(yield* fromAnswer(optionsOf(call))),
        localNetworks: names.filter((name) => local.some(({ Name }) => Name === name)),
        by: actorOf(gateway, call),
      })
      return json(deployed)
    }),
  ),
  route("POST", "/drydock/stacks/:name/rollback", (call) =>
    Effect.gen(function* () {
      const to = call.query("to")
      const deployed = yield* ask(gateway, {
        op: "stack.rollback",
        name: call.param("name"),
        ...(to !== undefined && { to: yield* fromAnswer(parseCount("to", to)) }),
        ...(yield* fromAnswer(optionsOf(call))),
        by: actorOf(gateway, call),
      })
      return json(deployed)
    }),
  ),
]

/** The variables as a client of 0.15.0 names them. */
function variablesInQuery(call: Call): UsedVariables | undefined {
  const [set = [], blank = []] = ["set", "blank"].map((name) => call.query(name)?.match(/\w+/g) ?? [])
  return set.length + blank.length > 0 ? { Set: set, Blank: blank } : undefined
}

const originLength_max = 100

function optionsOf(call: Call): Answer<ReleaseOptions & Pick<PlanOptions, "rerunJobs">> {
  const preview = call.query("preview")
  const after = call.query("after")
  if (preview !== undefined && preview !== "steps" && preview !== "effects")
    return refuse(400, 'preview must be "steps" or "effects"')
  if (after !== undefined && !/^\d{1,9}$/.test(after)) return refuse(400, "after must be a whole number")
  const timeout = call.query("timeout")
  if (timeout !== undefined && !/^\d{1,15}$/.test(timeout)) return refuse(400, "timeout must be whole milliseconds")

  const [commit, user] = ["commit", "user"].map((name) => call.query(name)?.slice(0, originLength_max))
  return Result.succeed({
    ...(preview && { preview }),
    ...(after !== undefined && { after: Number(after) }),
    ...(commit && { commit }),
    ...(user && { user }),
    ...(timeout !== undefined && { timeout: Number(timeout) }),
    ...(call.flag("undo") && { undo: true }),
    ...(call.flag("rerunJobs") && { rerunJobs: true }),
    ...(call.flag("stopMigrations") && { stopMigrations: true }),
    ...(call.flag("duringUpload") && { duringUpload: true }),
    ...(call.flag("skipChecks") && { skipChecks: true }),
  })
}

const Stack = struct("Stack", {
  Networks: always(listOf(NetworkCreate)),
  ExternalNetworks: always(listOf(text)),
  Secrets: always(listOf(struct("Secret", { ...SecretSpec.members, Digest: text }))),
  Configs: always(listOf(struct("Config", { ...ConfigSpec.members, Digest: text }))),
  Services: always(listOf(ServiceSpec)),
  Skipped: listOf(text),
  Retired: listOf(text),
  Checkout: pointer(struct("Checkout", { NodeID: always(text), Hostname: always(text), Folder: always(text) })),
  LeavesCheckout: bool,
  Variables: pointer(
    struct("Variables", {
      Set: always(listOf(text)),
      Blank: always(listOf(text)),
      Secret: always(listOf(text)),
      FromOptionalFiles: listOf(text),
    }),
  ),
  /** The value of X-Registry-Auth for each service that has one. */
  Logins: always(texts),
})

function readStack(Name: string, body: unknown): Answer<WantedStack & { readonly Variables?: UsedVariables }> {
  if (JSON.stringify(body).length > limits.releaseBytes)
    return refuse(413, `a release may have at most ${limits.releaseBytes / 2 ** 20} MiB`)
  return Result.flatMap(readAs(Stack, body, highestApiVersion), ({ value: { Logins, ...stack }, unknown }) => {
    if (unknown.length > 0) return refuse(400, `this manager does not support ${unknown.join(", ")}`)
    const stranger = stack.Services.find((spec) => stackNameOf(spec) !== Name)
    if (stranger) return refuse(400, `service ${stranger.Name} lacks the label ${namespaceLabel}=${Name}`)
    const large = stack.Services.map((spec) => JSON.stringify(spec)).find(({ length }) => length > limits.specBytes)
    if (large) return refuse(413, tooLarge(large).message)
    const logins = new Map(Object.entries(Logins))
    const Services = stack.Services.map((spec) => withRegistryAuth(spec, logins.get(spec.Name)))
    return Result.succeed({ Name, ...stack, Services })
  })
}
