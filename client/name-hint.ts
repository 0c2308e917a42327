import { closestMatch } from "../core/edit-distance.ts"
import { nodeName } from "../core/model/node.ts"
import { namespaceLabel } from "../core/model/stack.ts"
import * as api from "./api/index.ts"
import type { Engine } from "./engine-client.ts"
import { ifAnswered, ResponseError } from "./errors.ts"

const suggestions_max = 3

/** What follows the error about an unknown name, which may be misspelt or lack its stack. Empty if no known name is near. */
export function nameHint(name: string, known: ReadonlyArray<string>): string {
  if (known.includes(name)) return ""
  // "web.2" is a replica of "web".
  const [service = ""] = name.split(".")
  const withoutStack = known.map((candidate) => candidate.slice(candidate.indexOf("_") + 1))
  const inStacks = (key: string | undefined) => known.filter((candidate) => key && candidate.endsWith(`_${key}`))

  let meant = inStacks(service)
  const near = closestMatch(name, known) ?? closestMatch(service, known)
  if (meant.length === 0) meant = near === undefined ? inStacks(closestMatch(service, withoutStack)) : [near]
  return meant.length === 0 ? "" : `\nDid you mean ${meant.sort().slice(0, suggestions_max).join(" or ")}?`
}

/** The hint for a command that takes a service. */
export async function serviceHint(engine: Engine, name: string): Promise<string> {
  const services = (await ifAnswered(api.listServices(engine))) ?? []
  return nameHint(
    name,
    services.map(({ Spec }) => Spec.Name),
  )
}

/** Adds that hint to the request's error, if the name is unknown. */
export async function withServiceHint<A>(engine: Engine, name: string | undefined, request: Promise<A>): Promise<A> {
  try {
    return await request
  } catch (error) {
    if (name && error instanceof ResponseError && error.status === 404) error.message += await serviceHint(engine, name)
    throw error
  }
}

/** The hint for a command that takes a service, a stack or a node. */
export async function objectHint(engine: Engine, name: string): Promise<string> {
  const [services = [], nodes = []] =
    (await ifAnswered(Promise.all([api.listServices(engine), api.listNodes(engine)]))) ?? []
  const stacks = new Set(services.flatMap(({ Spec }) => Spec.Labels?.[namespaceLabel] ?? []))
  return nameHint(name, [...services.map(({ Spec }) => Spec.Name), ...stacks, ...nodes.map(nodeName)])
}
