import type { MappingNode, Node } from "../document.ts"
import { isNull } from "../document.ts"
import type { Note } from "./canonical.ts"
import { errorAt, failureAt, LoadFailure } from "./load-failure.ts"
import { child, fieldsOf, mapFields, mappingNode, textOf, withField, withoutField } from "./nodes.ts"
import { mergeNodes } from "./passes.ts"
import { withoutReplaced } from "./reset.ts"

/** The services of another file, canonical and with absolute paths. Their own `extends` is not applied yet. */
export interface Foreign {
  /** The file's path as written. */
  readonly file: string
  /** The file's absolute path. */
  readonly path: string
  readonly services: MappingNode
  /** The key paths that this file marks with `!reset` or `!override`. */
  readonly replaced: ReadonlySet<string>
}

interface Extending {
  /** The file that is being read, for messages. */
  readonly file: string
  /**
   * The absolute path of the file that `services` comes from. Unset or empty until `extends` refers to another file.
   */
  readonly path?: string
  readonly services: MappingNode
  readonly replaced: ReadonlySet<string>
  readonly open: (path: string, at: Node, name: string) => Foreign
}

interface ExtendsLink {
  readonly file: string
  readonly service: string
  /** The path of the extended service's file, and that service's name. */
  readonly base: string
}

/** Longest chain of `extends`. It bounds the recursion and the work for each service. */
const chain_max = 100

const circular = (steps: ReadonlyArray<ExtendsLink>, again: ExtendsLink): string =>
  [
    "Circular reference:",
    ...[...steps, again].map(({ file, service }, i) => `  ${i === 0 ? "" : "extends "}${service} in ${file}`),
  ].join("\n")

const referenceOf = (name: string, extended: Node): { readonly service: string; readonly file?: string } => {
  const text = textOf(extended)
  if (text !== undefined) return { service: text }
  const service = textOf(child(extended, "service"))
  if (service === undefined) throw failureAt("extends", `extends.${name}.service is required`, extended)
  const file = textOf(child(extended, "file"))
  return { service, ...(file === undefined ? {} : { file }) }
}

const resolve = (name: string, at: Extending, steps: ReadonlyArray<ExtendsLink>): Node | undefined => {
  const service = child(at.services, name)
  if (service === undefined || isNull(service)) return service
  if (service.kind !== "mapping") throw failureAt("extends", `services.${name} must be a mapping`, service)
  const extended = child(service, "extends")
  if (extended === undefined) return service
  const reference = referenceOf(name, extended)
  const foreign = reference.file === undefined ? undefined : at.open(reference.file, extended, name)
  const services = foreign?.services ?? at.services
  if (child(services, reference.service) === undefined) {
    const where = foreign === undefined ? "" : ` in ${foreign.file}`
    const message = `cannot extend service "${name}" in ${at.file}: service "${reference.service}" not found${where}`
    throw failureAt("extends", message, extended)
  }
  const path = foreign?.path ?? at.path ?? ""
  const step = { file: foreign?.file ?? at.file, service: name, base: `${path} ${reference.service}` }
  if (steps.some((one) => one.base === step.base)) throw failureAt("extends", circular(steps, step), extended)
  if (steps.length === chain_max) {
    throw failureAt(
      "extends",
      `cannot extend service "${name}": a chain of extends may have at most ${chain_max} links`,
      extended,
    )
  }
  const base = resolve(reference.service, { ...at, ...foreign, file: at.file, path, services }, [...steps, step])
  if (base === undefined || isNull(base)) return service
  return extend(name, base, service, at.replaced)
}

const extend = (name: string, base: Node, service: MappingNode, replaced: ReadonlySet<string>): Node => {
  const within = new Set(
    [...replaced]
      .filter((path) => path.startsWith(`services.${name}.`))
      .map((path) => path.slice(`services.${name}.`.length)),
  )
  const errors: Array<Note> = []
  const merged = mergeNodes(withoutReplaced(base, within), service, "services.x", errors)
  if (errors.length > 0) throw new LoadFailure(errors.map(({ message, node }) => errorAt("merge", message, node.at)))
  return merged.kind === "mapping" ? withoutField(merged, "extends") : merged
}

/** Applies `extends`: merges each service into the one it extends, from the same or another file. */
export const applyExtends = (root: MappingNode, at: Omit<Extending, "services">): MappingNode => {
  const services = child(root, "services")
  if (services === undefined || isNull(services)) return root
  if (services.kind !== "mapping") throw failureAt("extends", "services must be a mapping", services)
  const extending = { ...at, services }
  return withField(
    root,
    "services",
    mapFields(services, (_service, name) => resolve(name, extending, [])),
  )
}

export const servicesIn = (root: Node, file: string, name: string, at: Node): MappingNode => {
  const services = child(root, "services")
  if (services === undefined) {
    throw failureAt("extends", `cannot extend service "${name}" in ${file}: no services section`, at)
  }
  return services.kind === "mapping" ? services : mappingNode(services.at, fieldsOf(services))
}
