import { closestMatches } from "../core/edit-distance.ts"
import { nodeName } from "../core/model/node.ts"
import { namespaceLabel } from "../core/model/stack.ts"
import * as api from "./api/index.ts"
import type { Engine } from "./engine-client.ts"
import { ifAnswered, ResponseError } from "./errors.ts"

const suggestions_max = 3

/**
 * The hint after an error about an unknown name, which may be misspelt or lack its stack. Empty if no name is similar.
 */
export function nameHint(name: string, known: ReadonlyArray<string>): string {
  if (known.includes(name)) return ""
  // "web.2" is a replica of "web".
  const [service = ""] = name.split(".")
  const withoutStack = known.map((candidate) => candidate.slice(candidate.indexOf("_") + 1))
  const inStacks = (key: string) => known.filter((candidate) => key && candidate.endsWith(`_${key}`))

  const meant = [
    inStacks(service),
    closestMatches(name, known),
    closestMatches(service, known),
    closestMatches(service, withoutStack).flatMap(inStacks),
  ].find((names) => names.length > 0)
  return meant ? `\nDid you mean ${[...new Set(meant)].sort().slice(0, suggestions_max).join(" or ")}?` : ""
}

type Kind = "service" | "stack" | "node"

async function listNames(engine: Engine, kind: Kind): Promise<ReadonlyArray<string>> {
  if (kind === "node") return (await api.listNodes(engine)).map(nodeName)
  const services = await api.listServices(engine)
  if (kind === "service") return services.map(({ Spec }) => Spec.Name)
  return [...new Set(services.flatMap(({ Spec }) => Spec.Labels?.[namespaceLabel] ?? []))]
}

/** The hint for a command that takes objects of these kinds. */
export async function findHint(engine: Engine, name: string, ...kinds: ReadonlyArray<Kind>): Promise<string> {
  const names = await ifAnswered(Promise.all(kinds.map((kind) => listNames(engine, kind))))
  return nameHint(name, names?.flat() ?? [])
}

/** Adds the hint of `findHint` to a request's error, if the name is unknown. */
export async function withHint<A>(
  engine: Engine,
  name: string | undefined,
  kind: Kind,
  request: Promise<A>,
): Promise<A> {
  try {
    return await request
  } catch (error) {
    if (name && error instanceof ResponseError && error.status === 404)
      error.message += await findHint(engine, name, kind)
    throw error
  }
}
