import { type Document, locationAt, type MappingNode, mappingOf, type Node } from "./document.ts"
import type { ComposeError } from "./errors.ts"
import { network } from "./keys/file.ts"
import type { AnyKey } from "./keys/key.ts"
import { service } from "./keys/service.ts"
import { child, itemsOf } from "./spec/nodes.ts"

/* Docker's messages about keys that a stack refuses or ignores. */

const serviceKeys = new Map(Object.entries(service.attributes.inner ?? {}))

const adviceFor = (key: string, kind: "forbidden" | "deprecated"): string | undefined =>
  serviceKeys.get(key)?.attributes[kind]

const sorted = (keys: ReadonlyArray<string>): ReadonlyArray<string> => [...new Set(keys)].sort()

const described = (keys: ReadonlyArray<string>, kind: "forbidden" | "deprecated"): string =>
  keys.map((key) => `${key}: ${adviceFor(key, kind)}`).join("\n\n")

const valuesOf = (node: Node | undefined): ReadonlyArray<Node> =>
  [...mappingOf(node).values()].map((field) => field.node)

/**
 * Returns an error for each forbidden property. They are reported before the errors of interpolation and of the schema.
 */
export function forbiddenProperties(document: Document): ReadonlyArray<ComposeError> {
  const uses = valuesOf(child(document.root, "services")).flatMap((one) =>
    [...mappingOf(one)].filter(([key]) => adviceFor(key, "forbidden")),
  )
  const all = described(sorted(uses.map(([key]) => key)), "forbidden")
  return uses.map(([, { keyAt }]) => ({
    kind: "forbidden",
    message: "Configuration contains forbidden properties",
    deployMessage: `Compose file contains unsupported options:\n\n${all}\n`,
    location: locationAt(document, keyAt),
  }))
}

/**
 * The paths of the keys within a value that pass `test`, without the user's names and list indexes, such as
 * `ports.host_ip`.
 */
function keysWith(
  test: (key: AnyKey["attributes"]) => unknown,
  key: AnyKey,
  node: Node,
  path: ReadonlyArray<string>,
): ReadonlyArray<string> {
  if (test(key.attributes)) return [path.join(".")]
  return Object.entries(key.attributes.inner ?? {}).flatMap(([name, inner]) => {
    if (name === "*" || name === "[]")
      return (name === "*" ? valuesOf(node) : itemsOf(node)).flatMap((one) => keysWith(test, inner, one, path))
    const value = child(node, name)
    return value === undefined ? [] : keysWith(test, inner, value, [...path, name])
  })
}

/** Properties that `docker stack deploy` ignores: sorted, each once. */
export interface Ignored {
  readonly unsupported: ReadonlyArray<string>
  readonly deprecated: ReadonlyArray<string>
}

export function ignoredProperties(roots: ReadonlyArray<MappingNode>, syntax: "stack" | "spec"): Ignored {
  const entries = (section: string) => roots.flatMap((root) => valuesOf(child(root, section)))
  const found = (test: (key: AnyKey["attributes"]) => unknown) =>
    sorted([
      ...entries("services").flatMap((one) => keysWith(test, service, one, [])),
      ...entries("networks").flatMap((one) => keysWith(test, network, one, ["networks"])),
    ])
  return {
    unsupported: found((key) => key[syntax] && key.ignored?.[syntax] === "warning"),
    deprecated: found((key) => key.deprecated),
  }
}

/** The keys that `docker stack deploy` ignores without a warning, with the services that have them. */
export function silentKeys(
  documents: ReadonlyArray<Document>,
): ReadonlyArray<{ readonly service: string; readonly key: string }> {
  const services = documents.flatMap(({ root }) => [...mappingOf(child(root, "services"))])
  return services.flatMap(([name, { node }]) =>
    keysWith(({ ignored }) => ignored?.stack === "silent", service, node, []).map((key) => ({ service: name, key })),
  )
}

/** Warnings of `docker stack deploy` about ignored properties; "" if there are none. */
export const ignoredText = (ignored: Ignored): string => {
  const first =
    ignored.unsupported.length === 0 ? "" : `Ignoring unsupported options: ${ignored.unsupported.join(", ")}\n\n`
  const second =
    ignored.deprecated.length === 0
      ? ""
      : `Ignoring deprecated options:\n\n${described(ignored.deprecated, "deprecated")}\n\n`
  return first + second
}
