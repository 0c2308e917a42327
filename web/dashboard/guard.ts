import { capitalize } from "../../cli/format/human.ts"
import { describeChanges } from "../../cli/stack/plan/changes.ts"
import { type DryRunLine, planLines } from "../../cli/watch/dry-run.ts"
import * as api from "../../client/api/index.ts"
import { engineOf } from "../../client/connection/in-process.ts"
import type { Handler } from "../../client/connection/request.ts"
import type { Query } from "../../client/engine-client.ts"
import { messageOf } from "../../core/thrown.ts"
import { plannable } from "../../nodes/protocol/plannable.ts"
import { changesStack } from "../../nodes/protocol/release.ts"
import { type Change, consequencesOf } from "./consequences.ts"
import { isOn, pruneQuestion, type Question, swarmQuestion } from "./effects.ts"

/** These are sent with POST, but change nothing. */
const harmless = /^\/(drydock\/plan|containers\/[^/]+\/(wait|resize)|exec\/[^/]+\/resize)$/

const releasePath = /^\/drydock\/stacks\/([^/]+)\/(releases|rollback)$/

const cancelled = "cancelled: this request was not sent"

/**
 * Holds back every request of one command that changes something, until the user has seen its dry run and agreed. It works on
 * requests, so that no button, command or script in the page gets around it.
 *
 * A drain plans its change, pulls images on other nodes, and only then makes the change. The first pull asks about the
 * planned change, and that answer holds for all of it.
 */
export function guarded(handler: Handler, confirm: (question: Question) => Promise<boolean>): Handler {
  let planned: Change | undefined
  let mayPull: Promise<boolean> | undefined
  const ask = async (change: Change, ...notes: ReadonlyArray<string>): Promise<boolean> => {
    const { title, lines } = await questionOf(handler, change)
    return confirm({ title, lines: [...lines, ...notes] })
  }

  return async (request) => {
    if (request.method === "GET" || request.method === "HEAD") return handler(request)
    const change = await changeOf(request)
    if (change.Path === "/drydock/plan" && mayPull === undefined) planned = Object(change.Body).Changes?.[0]
    if (harmless.test(change.Path) || isDryRun(change)) return handler(request)

    if (change.Path.startsWith("/drydock/pulls/")) {
      mayPull ??= planned ? ask(planned, "First, the other nodes pull the images.") : ask(change)
      // An error response would count as a failed pull, after which the command goes on.
      if (!(await mayPull)) throw new Error(cancelled)
      return handler(request)
    }
    const isAgreed = planned !== undefined && isSame(change, planned) && (await mayPull)
    return isAgreed || (await ask(change)) ? handler(request) : Response.json({ message: cancelled }, { status: 409 })
  }
}

async function changeOf(request: Request): Promise<Change> {
  const { pathname, searchParams } = new URL(request.url)
  const isJson = request.headers.get("Content-Type") === "application/json"
  return {
    Method: request.method,
    Path: pathname.replace(/^\/v[\d.]+(?=\/)/, ""),
    Query: Object.fromEntries(searchParams),
    Body: isJson ? await request.clone().json() : undefined,
  }
}

const isDryRun = ({ Path, Query }: Change): boolean =>
  releasePath.test(Path) ? "preview" in Query : Path === "/drydock/rebalance" && isOn(Query.dryRun)

/** The queries may differ: they have the object's version. */
const isSame = (a: Change, b: Change): boolean =>
  a.Method === b.Method && a.Path === b.Path && JSON.stringify(a.Body) === JSON.stringify(b.Body)

async function questionOf(handler: Handler, change: Change): Promise<Question> {
  const { Path, Query, Body } = change
  if (Path === "/swarm/update") return swarmQuestion(engineOf(handler), Query, Body)
  return pruneQuestion(Path, Query) ?? { title: await titleOf(handler, change), lines: await dryRunOf(handler, change) }
}

async function dryRunOf(handler: Handler, change: Change): Promise<ReadonlyArray<DryRunLine>> {
  const { Method, Path, Query, Body } = change
  try {
    if (releasePath.test(Path)) return await releaseLines(handler, Path, Query, Body)
    const engine = engineOf(handler)
    const consequences = await consequencesOf(engine, change)
    if (!plannable(Method, Path)) return consequences ?? [{ warning: `there is no dry run for ${Method} ${Path}.` }]
    return [...(consequences ?? []), ...planLines(await api.planChanges(engine, { body: { Changes: [change] } }))]
  } catch (error) {
    const why = messageOf(error).replace(/^Error response from daemon: /, "")
    return [{ warning: `the dry run of ${Method} ${Path} failed: ${why}` }]
  }
}

async function releaseLines(
  handler: Handler,
  path: string,
  query: Query,
  body: unknown,
): Promise<ReadonlyArray<DryRunLine>> {
  const [, stack = "", action] = releasePath.exec(path) ?? []
  const send = action === "rollback" ? api.rollBackStack : api.deployRelease
  const options = { query: { ...query, preview: "effects" }, body }
  const { Effects, Refusals, Steps } = await send(engineOf(handler), decodeURIComponent(stack), options)
  if (Effects === undefined) return Refusals.map(({ Message }) => ({ warning: Message }))
  const changes = Steps.filter(changesStack).flatMap((step) => [
    `${capitalize(step.Action)} ${step.Kind} ${step.Name}.`,
    ...describeChanges(step, action === "rollback"),
  ])
  return [...changes, ...planLines(Effects)]
}

/** The verbs for a node's new role or availability. */
const nodeVerbs = new Map([
  ["manager", "Promote"],
  ["worker", "Demote"],
  ["drain", "Drain"],
  ["pause", "Pause"],
  ["active", "Activate"],
])

/** The questions for requests that do not create, update or remove an object, by their method and path. */
const titles: ReadonlyArray<readonly [form: RegExp, title: string]> = [
  [/^POST \/drydock\/stacks\/([^/]+)\/releases$/, "Deploy stack $1?"],
  [/^POST \/drydock\/(stack|service)s\/([^/]+)\/rollback$/, "Roll back $1 $2?"],
  [/^POST \/drydock\/pulls\/([^/]+)$/, "Pull the image of $1 on other nodes?"],
  [/^POST \/drydock\/rebalance$/, "Rebalance the tasks?"],
  [/^POST \/drydock\/tasks\/([^/]+)\/exec$/, "Run a command in task $1?"],
  [/^POST \/drydock\/volume-default$/, "Change the default for volumes?"],
  [/^POST \/drydock\/volumes\/([^/]+)\/move$/, "Move volume $1?"],
  [/^POST \/drydock\/volumes\/([^/]+)\/cancel$/, "Cancel the move of volume $1?"],
  [/^POST \/drydock\/volumes\/([^/]+)\/use$/, "Choose the copy of volume $1?"],
  [/^POST \/drydock\/volumes\/([^/]+)\/forget$/, "Forget volume $1?"],
  [/^POST \/drydock\/folders\/use$/, "Choose the copy of a host folder?"],
  [/^DELETE \/drydock\/nodes\/[^/]+\/volumes\/([^/]+)$/, "Remove a node's volume $1?"],
  [/^POST \/swarm\/leave$/, "Leave the swarm?"],
]

/** "Drain node worker1?" */
async function titleOf(handler: Handler, { Method, Path, Query, Body }: Change): Promise<string> {
  const line = `${Method} ${Path}`
  const emptied = /^POST \/drydock\/volumes\/([^/]+)\/use$/.exec(line)?.[1]
  if (emptied && isOn(Query.empty)) return `Give up the data of volume ${emptied}?`
  const known = titles.find(([form]) => form.test(line))
  if (known) return line.replace(...known)

  const [, kind = "", id = "", verb = ""] = Path.split("/")
  const noun = kind.replace(/s$/, "")
  if (id === "create") return `Create ${noun} ${nameIn({ Spec: Body })}`.trimEnd().concat("?")
  if (Method === "POST" && kind === "containers" && /^(start|stop|restart|kill|pause|unpause|rename)$/.test(verb))
    return `${capitalize(verb)} container ${id}?`
  if (Method !== "DELETE" && (verb !== "update" || id === "")) return `Send ${line}?`
  const object = await api.getUnknown(engineOf(handler), `/${kind}/${id}`).catch(() => undefined)
  const [before, after] = [Object(Object(object).Spec), Object(Body)]
  const changed = ["Role", "Availability"].find((field) => after[field] !== before[field])
  const change = (changed && nodeVerbs.get(after[changed])) ?? "Update"
  return `${Method === "DELETE" ? "Remove" : change} ${noun} ${nameIn(object) || id}?`
}

function nameIn(object: unknown): string {
  const { Name, Spec, Description } = Object(object)
  return String(Description?.Hostname ?? Spec?.Name ?? Name ?? "")
}
