import type { MappingNode, Node } from "../document.ts"
import type { Lookup } from "../interpolate/lookup.ts"
import { goText } from "../scalar-text.ts"
import { changeField, child, mapFields, scalarNode, sequenceNode, textOf, withField, withoutField } from "./nodes.ts"

/*
 * Resolves the values that a project takes from its environment by name. That happens while the project's own files are
 * read, because an included project has variables of its own.
 */

/** The key under which a secret or config keeps its variable's value. The `#` makes it unlikely that a file has it. */
const valueKey = "x-#value"

const mapSection = (root: MappingNode, section: string, change: (one: MappingNode) => Node): MappingNode =>
  changeField(root, section, (all) =>
    all.kind === "mapping" ? mapFields(all, (one) => (one.kind === "mapping" ? change(one) : one)) : all,
  )

/**
 * Resolves variables by name: `environment: [A]` becomes `[A=value]`, and secrets and configs store their variable's
 * value.
 */
export const withVariables = (root: MappingNode, lookup: Lookup): MappingNode => {
  const named = (entry: Node): Node => {
    const value = goText(entry).includes("=") ? undefined : lookup(goText(entry), "bare")
    return value === undefined ? entry : scalarNode(entry.at, `${goText(entry)}=${value}`)
  }
  const withValue = (object: MappingNode): Node => {
    const value = lookup(textOf(child(object, "environment")) ?? "")
    return value === undefined || child(object, valueKey) !== undefined
      ? object
      : withField(object, valueKey, scalarNode(object.at, value))
  }
  const withNamed = (service: MappingNode): Node =>
    changeField(service, "environment", (all) =>
      all.kind === "sequence" ? sequenceNode(all.at, all.items.map(named)) : all,
    )
  const services = mapSection(mapSection(root, "services", withNamed), "jobs", withNamed)
  return mapSection(mapSection(services, "secrets", withValue), "configs", withValue)
}

/** Variable values by path: `secrets.NAME`, `configs.NAME`. */
export type VariableValues = ReadonlyMap<string, string>

/** Removes the values that `withVariables` stored in a tree, and returns them. */
export const takeVariableValues = (
  root: MappingNode,
): { readonly root: MappingNode; readonly variables: VariableValues } => {
  const variables = new Map<string, string>()
  const take = (from: MappingNode, section: string): MappingNode =>
    changeField(from, section, (all) =>
      all.kind !== "mapping"
        ? all
        : mapFields(all, (one, name) => {
            const value = textOf(child(one, valueKey))
            if (value === undefined || one.kind !== "mapping") return one
            variables.set(`${section}.${name}`, value)
            return withoutField(one, valueKey)
          }),
    )
  return { root: take(take(root, "secrets"), "configs"), variables }
}
