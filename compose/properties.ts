import { type Document, locationAt, type MappingNode, mappingOf, type Node } from "./document.ts"
import type { ComposeError } from "./errors.ts"
import { network } from "./keys/file.ts"
import { type Rules, rulesOf } from "./keys/rules.ts"
import { service } from "./keys/service.ts"
import { child, itemsOf } from "./spec/nodes.ts"

/* Docker's messages about keys that a stack refuses or ignores. */

const forbidden = rulesOf(service, (key) => key.forbidden)
const deprecated = rulesOf(service, (key) => key.deprecated)

const sorted = (keys: ReadonlyArray<string>): ReadonlyArray<string> => [...new Set(keys)].sort()

const described = (keys: ReadonlyArray<string>, advice: Rules<string> | undefined): string =>
  keys.map((key) => `${key}: ${advice?.inner.get(key)?.value}`).join("\n\n")

const valuesOf = (node: Node | undefined): ReadonlyArray<Node> =>
  [...mappingOf(node).values()].map((field) => field.node)

/** Checks for forbidden properties. This comes before interpolation and schema validation, and hides their errors. */
export function forbiddenProperties(document: Document): ReadonlyArray<ComposeError> {
  const uses = valuesOf(child(document.root, "services")).flatMap((one) =>
    [...mappingOf(one)].filter(([key]) => forbidden?.inner.has(key)),
  )
  const all = described(sorted(uses.map(([key]) => key)), forbidden)
  return uses.map(([, { keyAt }]) => ({
    kind: "forbidden",
    message: "Configuration contains forbidden properties",
    deployMessage: `Compose file contains unsupported options:\n\n${all}\n`,
    location: locationAt(document, keyAt),
  }))
}

/** The keys within a value that have a rule, without the user's names and indexes: `ports.host_ip`. */
function keysWith(
  rules: Rules<unknown> | undefined,
  node: Node | undefined,
  path: ReadonlyArray<string>,
): ReadonlyArray<string> {
  if (rules === undefined || node === undefined) return []
  if (rules.value !== undefined) return [path.join(".")]
  return [...rules.inner].flatMap(([name, inner]) =>
    name === "*" || name === "[]"
      ? (name === "*" ? valuesOf(node) : itemsOf(node)).flatMap((one) => keysWith(inner, one, path))
      : keysWith(inner, child(node, name), [...path, name]),
  )
}

/** Properties that `docker stack deploy` ignores: sorted, each once. */
export interface Ignored {
  readonly unsupported: ReadonlyArray<string>
  readonly deprecated: ReadonlyArray<string>
}

export function ignoredProperties(roots: ReadonlyArray<MappingNode>, syntax: "stack" | "spec"): Ignored {
  const [ofServices, ofNetworks] = [service, network].map((key) =>
    rulesOf(key, ({ ignored }) => ignored?.[syntax] === "warning" || undefined, syntax),
  )
  const found = (section: string, rules: Rules<unknown> | undefined, ...path: ReadonlyArray<string>) =>
    roots.flatMap((root) => valuesOf(child(root, section))).flatMap((one) => keysWith(rules, one, path))
  return {
    unsupported: sorted([...found("services", ofServices), ...found("networks", ofNetworks, "networks")]),
    deprecated: sorted(found("services", deprecated)),
  }
}

/** Warnings of `docker stack deploy` about ignored properties; "" if there are none. */
export const ignoredText = (ignored: Ignored): string => {
  const first =
    ignored.unsupported.length === 0 ? "" : `Ignoring unsupported options: ${ignored.unsupported.join(", ")}\n\n`
  const second =
    ignored.deprecated.length === 0
      ? ""
      : `Ignoring deprecated options:\n\n${described(ignored.deprecated, deprecated)}\n\n`
  return first + second
}
