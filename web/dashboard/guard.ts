import { type DryRunLine, planLines } from "../../cli/watch/dry-run.ts"
import * as api from "../../client/api/index.ts"
import { engineOf } from "../../client/connection/in-process.ts"
import type { Handler } from "../../client/connection/request.ts"
import type { Query } from "../../client/engine-client.ts"
import { messageOf } from "../../core/thrown.ts"
import { plannable } from "../../nodes/protocol/plannable.ts"

/** A request that would change a real cluster, and its dry run. */
export interface Question {
  readonly title: string
  readonly lines: ReadonlyArray<DryRunLine>
}

/** These are sent with POST, but change nothing. */
const harmless = /^\/(drydock\/plan|containers\/[^/]+\/(wait|resize)|exec\/[^/]+\/resize)$/

const releasePath = /^\/drydock\/stacks\/([^/]+)\/(releases|rollback)$/

/**
 * Holds back every request that changes something until the user has seen its dry run and agreed. It works on requests,
 * not on commands, so that no button, command or script in the page gets around it.
 */
export const guarded =
  (handler: Handler, confirm: (question: Question) => Promise<boolean>): Handler =>
  async (request) => {
    const url = new URL(request.url)
    const path = url.pathname.replace(/^\/v[\d.]+(?=\/)/, "")
    const isRelease = releasePath.test(path)
    const isDryRun = isRelease
      ? url.searchParams.has("preview")
      : path === "/drydock/rebalance" && /^(1|true)$/.test(url.searchParams.get("dryRun") ?? "")
    if (request.method === "GET" || request.method === "HEAD" || harmless.test(path) || isDryRun)
      return handler(request)
    const isJson = request.headers.get("Content-Type") === "application/json"
    const body: unknown = isJson ? await request.clone().json() : undefined
    const change = { Method: request.method, Path: path, Query: Object.fromEntries(url.searchParams), Body: body }
    const warning = (text: string): ReadonlyArray<DryRunLine> => [{ warning: text }, `${request.method} ${path}`]
    let lines = warning("there is no dry run for this kind of request.")
    try {
      if (isRelease) lines = await releaseLines(handler, path, change.Query, body)
      else if (plannable(request.method, path))
        lines = planLines(await api.planChanges(engineOf(handler), { body: { Changes: [change] } }))
    } catch (error) {
      lines = warning(`the dry run failed: ${messageOf(error).replace(/^Error response from daemon: /, "")}`)
    }
    const isConfirmed = await confirm({ title: await titleOf(handler, request.method, path, body), lines })
    return isConfirmed
      ? handler(request)
      : Response.json({ message: "cancelled: this request was not sent" }, { status: 409 })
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
  const { Effects, Refusals } = await send(engineOf(handler), decodeURIComponent(stack), options)
  return Effects ? planLines(Effects) : Refusals.map(({ Message }) => ({ warning: Message }))
}

const availabilityVerbs = new Map([
  ["drain", "Drain"],
  ["pause", "Pause"],
  ["active", "Activate"],
])

/** "Drain node worker1?" */
async function titleOf(handler: Handler, method: string, path: string, body: unknown): Promise<string> {
  const [, stack, action] = releasePath.exec(path) ?? []
  if (stack !== undefined) return `${action === "rollback" ? "Roll back" : "Deploy"} stack ${stack}?`
  const planned = plannable(method, path)
  if (planned?.op === "service.restore") return `Roll back service ${planned.name}?`
  const [, kind = "", id = "", verb = ""] = path.split("/")
  const noun = kind.replace(/s$/, "")
  if (id === "create") return `Create ${noun} ${nameIn({ Spec: body })}`.trimEnd().concat("?")
  if (method !== "DELETE" && (verb !== "update" || id === "")) return `Send ${method} ${path}?`
  const object = await api.getUnknown(engineOf(handler), `/${kind}/${id}`).catch(() => undefined)
  const { Availability } = Object(body)
  const change = Availability === Object(object).Spec?.Availability ? undefined : availabilityVerbs.get(Availability)
  return `${method === "DELETE" ? "Remove" : (change ?? "Update")} ${noun} ${nameIn(object) || id}?`
}

function nameIn(object: unknown): string {
  const { Name, Spec, Description } = Object(object)
  return String(Description?.Hostname ?? Spec?.Name ?? Name ?? "")
}
