// Values for the variables that a file uses, and that nobody has set.

import { type Document, isNull, mappingOf, type Node, nodeAt } from "../../compose/document.ts"
import { descope, type StackSpecs, variablesOf } from "../../compose/index.ts"

type Environment = Readonly<Record<string, string>>

/** A text with variables, by the keys that lead to it. */
export interface Template {
  readonly path: string
  readonly text: string
  readonly node: Node
}

export function templatesIn(node: Node, path: string): ReadonlyArray<Template> {
  if (node.kind === "sequence") return node.items.flatMap((item) => templatesIn(item, path))
  if (node.kind === "mapping")
    return [...node.fields].flatMap(([key, field]) => templatesIn(field.node, path ? `${path}.${key}` : key))
  return node.kind === "scalar" && typeof node.value === "string" && node.value.includes("$")
    ? [{ path, text: node.value, node }]
    : []
}

/**
 * For each image whose name in the file uses variables that `env` sets, the names of those variables. A variable that
 * is unset and has a default does not count.
 */
export function namedByEnvironment(
  { services, namespace }: StackSpecs,
  roots: ReadonlyArray<Node>,
  env: Environment,
): ReadonlyMap<string, ReadonlyArray<string>> {
  const templates = roots.flatMap((root) => templatesIn(root, ""))
  return new Map(
    services.flatMap(({ Name, TaskTemplate: { ContainerSpec } }) => {
      const names = templates
        .filter(({ path }) => path === `services.${descope(namespace, Name)}.image`)
        .flatMap(({ node }) => [...variablesOf(node).keys()])
        .filter((name) => Object.hasOwn(env, name))
      return names.length === 0 || ContainerSpec?.Image === undefined ? [] : [[ContainerSpec.Image, names]]
    }),
  )
}

/** The first of the port numbers that are made up for unset variables. */
export const madeUpPorts = 64_000

/** The prefix of the paths that are made up for unset variables. */
export const unsetFolder = "/unset/"

/**
 * The made-up value for a variable, by a pattern for its keys and the text around it, in which the variable is "§". The
 * first row that matches any use of the variable counts.
 */
const values: ReadonlyArray<readonly [place: RegExp, value: (name: string, index: number) => string]> = [
  [
    /\.(expose|ports(\.published|\.target)?)=(?!.*\/§)/,
    (name, i) => (/(IP|ADDR|ADDRESS|HOST)$/i.test(name) ? "0.0.0.0" : `${madeUpPorts + i}`),
  ],
  [/\.ports\.protocol=|\.ports=/, () => "tcp"],
  [/\.ports\.mode=/, () => "ingress"],
  [/\.deploy\.mode=/, () => "replicated"],
  [/\.order=/, () => "stop-first"],
  [/\.update_config\.failure_action=/, () => "rollback"],
  [/\.failure_action=/, () => "pause"],
  [/\.condition=/, () => "any"],
  [/\.(restart|pull_policy)=/, () => "always"],
  [/\.network_mode=§/, () => "bridge"],
  [/\.endpoint_mode=/, () => "vip"],
  [/\.volumes\.type=/, () => "bind"],
  [/\.propagation=/, () => "rprivate"],
  [/\.(secrets|configs)\.mode=/, () => "0"],
  [/\.stop_signal=/, () => "SIGTERM"],
  [/\.cap_(add|drop)=/, () => "CHOWN"],
  [/\.constraints=\s*§\s*[=!]=/, () => "node.labels.unset"],
  [
    /\.(max_attempts|oom_score_adj|max_replicas_per_node|max_failure_ratio|memory|cpus|uid|gid|size|shm_size|mem\w*_(limit|reservation))=/,
    () => "0",
  ],
  [/\.(delay|\w*interval|timeout|monitor|window|\w+_period)=§$/, () => "5s"],
  [/\.(delay|\w*interval|timeout|monitor|window|\w+_period|retries)=/, () => "5"],
  [/\.(replicas|scale|parallelism|soft|hard|ulimits\.\w+)=/, () => "1"],
  [/\.(external|attachable|internal|read_only|tty|stdin_open|disable|nocopy|privileged)=/, () => "false"],
  // The names of secrets and configs have at most 64 characters, so the value is short.
  [/^(secrets|configs)\.[^=]*\.name=(?!§$)/, (_, i) => `v${i}`],
  [/\.subnet=§$/, (_, i) => `10.200.${i % 256}.0/24`],
  [/^networks\..*\.driver=/, () => "overlay"],
  [/\.constraints=§$/, () => "node.platform.os == linux"],
  [/\.constraints=\s*node\.role/, () => "manager"],
  [/\.image=.*@§$/, () => `sha256:${"0".repeat(64)}`],
  [/\.image=.*@sha256:§$/, () => "0".repeat(64)],
  [/\.volumes(\.source|\.target)?=([^:]*:)?§|\.(file|env_file|device)=§/, (name) => `${unsetFolder}${name}`],
  [/./, (name) => madeUpWord(name)],
]

export const madeUpWord = (name: string): string => `unset-${name.toLowerCase().replace(/_+/g, "-")}`.replace(/-$/, "")

/** Whether a text begins with a word of `madeUpWord`. */
export const isMadeUp = (text: string): boolean => text.startsWith("unset-")

/** The scalar items of the lists in which a variable is used. */
function listedWith(name: string, node: Node): ReadonlyArray<unknown> {
  if (node.kind === "mapping") return [...node.fields.values()].flatMap((field) => listedWith(name, field.node))
  if (node.kind !== "sequence" || !variablesOf(node).has(name)) return []
  return node.items.flatMap((item) => (item.kind === "scalar" ? [item.value] : []))
}

const declaredKeys = (documents: ReadonlyArray<Document>, section: string): ReadonlyArray<string> =>
  documents.flatMap(({ root }) => [...mappingOf(nodeAt(root, [section])).keys()])

/** Variables that may stay empty, because a mount's source is a declared volume without them. */
function optionalInMounts(templates: ReadonlyArray<Template>, volumes: ReadonlyArray<string>): ReadonlyArray<string> {
  const variable = /\$\{(\w+)\}|\$(\w+)/g
  return templates.flatMap(({ path, text }) => {
    const [source = ""] = text.split(":")
    if (!/\.volumes(\.source)?$/.test(path) || !volumes.includes(source.replace(variable, ""))) return []
    return [...source.matchAll(variable)].flatMap(([, braced, bare]) => braced ?? bare ?? [])
  })
}

/** For a variable that names a network, secret or config of a service: the declared one whose name is most like its own. */
function declaredFor(
  name: string,
  places: ReadonlyArray<string>,
  documents: ReadonlyArray<Document>,
): string | undefined {
  const [, kind] = places.flatMap(
    (one) => /^services\.[^=]+\.(networks|secrets|configs)(?:\.source)?=§$/.exec(one) ?? [],
  )
  if (kind === undefined) return undefined
  const keys = declaredKeys(documents, kind)
  const plain = (text: string): string => text.toLowerCase().replace(/[^a-z0-9]/g, "")
  const taken = documents.flatMap(({ root }) => listedWith(name, root))
  const left = keys.filter((key) => !taken.includes(key))
  return left.find((key) => plain(name).includes(plain(key))) ?? left[0] ?? keys[0] ?? "default"
}

/** Matches the keys at which any text is valid, even an empty one. */
const free = /^x-|\.(environment|labels|command|entrypoint|test|options|build)(\.|$)/

const useWithoutDefault = (name: string): RegExp => new RegExp(`\\$(${name}\\b|\\{${name}(:?\\?[^}]*)?\\})`)

/** The variables of the files that `env` lacks. `empty`: those of them that are used somewhere without a default. */
export function unsetVariables(
  documents: ReadonlyArray<Document>,
  env: Environment,
): { readonly all: ReadonlyArray<string>; readonly empty: ReadonlyArray<string> } {
  const uses = documents
    .flatMap(({ root }) => templatesIn(root, ""))
    .flatMap(({ text, node }) => [...variablesOf(node).keys()].map((name) => ({ name, text })))
    .filter(({ name }) => name !== "" && !Object.hasOwn(env, name))
  const bare = uses.filter(({ name, text }) => useWithoutDefault(name).test(text))
  return { all: [...new Set(uses.map(({ name }) => name))], empty: [...new Set(bare.map(({ name }) => name))] }
}

/** The services in whose keys one of these variables is used. */
export const servicesUsing = (
  documents: ReadonlyArray<Document>,
  names: ReadonlyArray<string>,
): ReadonlyArray<string> => [
  ...new Set(
    documents
      .flatMap(({ root }) => [...mappingOf(nodeAt(root, ["services"]))])
      .flatMap(([key, { node }]) => ([...variablesOf(node).keys()].some((name) => names.includes(name)) ? key : [])),
  ),
]

/**
 * Made-up values for the variables that a stack cannot do without, and that a bare checkout does not have. `paths` are
 * the keys that get such a value.
 */
export function madeUpVariables(
  documents: ReadonlyArray<Document>,
  env: Environment,
): { readonly env: Environment; readonly paths: ReadonlySet<string> } {
  const places = new Map<string, Array<string>>()
  const paths = new Set<string>()
  const templates = documents.flatMap(({ root }) => templatesIn(root, ""))
  const optional = optionalInMounts(templates, declaredKeys(documents, "volumes"))
  for (const { path, text, node } of templates) {
    for (const { name, required } of variablesOf(node).values()) {
      const use = useWithoutDefault(name)
      // A required variable counts as missing even if it is set but empty, as CI systems set the secrets that a fork
      // does not get.
      const isMissing = required
        ? !env[name]
        : !Object.hasOwn(env, name) && !free.test(path) && !optional.includes(name)
      if (name === "" || !isMissing || !use.test(text)) continue
      places.set(name, [...(places.get(name) ?? []), free.test(path) ? "text" : `${path}=${text.replace(use, "§")}`])
      paths.add(path)
    }
  }
  const madeUp = [...places].map(([name, own], i) => {
    const [, value] = values.find(([place]) => own.some((one) => place.test(one))) ?? []
    return [name, declaredFor(name, own, documents) ?? value?.(name, i) ?? ""]
  })
  return { env: Object.fromEntries(madeUp), paths }
}

/** The names of variables and settings that make up a login. A server needs all parts of one, or none. */
const login = /(PASS(WORD|WD|PHRASE)?|PWD|PW|SECRET|TOKEN|KEY|USER(NAME)?|_DB|DATABASE|DB_?NAME)$|PASSWORD_(?!FILE)/i

/** The variables that a file passes on by their names alone, as in `environment: [POSTGRES_PASSWORD]`. */
function passedOnIn(root: Node, keys: ReadonlyArray<string> = ["environment"]): ReadonlyArray<string> {
  return [...mappingOf(nodeAt(root, ["services"])).values()].flatMap(({ node }) => {
    const settings = nodeAt(node, keys)
    const listed = settings?.kind === "sequence" ? settings.items.flatMap(textOf) : []
    const unset = [...mappingOf(settings)].flatMap(([key, field]) => (isNull(field.node) ? key : []))
    return [...listed, ...unset].filter((name) => /^\w+$/.test(name))
  })
}

/** The variables that a file takes by their names alone: for containers, builds, secrets and configs. */
export const namedIn = (root: Node): ReadonlyArray<string> => [
  ...passedOnIn(root),
  ...passedOnIn(root, ["build", "args"]),
  ...contentVariablesIn(root),
]

/** The variables that an environment file may take: those in its values, and names that stand alone on a line. */
export const usedInEnvFile = (text: string): ReadonlyArray<string> =>
  [...text.matchAll(/\$\{?(\w+)|^(?:export )?(\w+)\r?$/gm)].flatMap(([, inValue, alone]) => inValue ?? alone ?? [])

const textOf = (node: Node | undefined): ReadonlyArray<string> =>
  node?.kind === "scalar" && typeof node.value === "string" ? [node.value] : []

/** The environment files that a file's includes name, also through `project_directory`. */
export function envFilesOfIncludes(root: Node): ReadonlyArray<string> {
  const itemsOf = (node: Node | undefined): ReadonlyArray<Node | undefined> =>
    node?.kind === "sequence" ? node.items : [node]
  return itemsOf(nodeAt(root, ["include"])).flatMap((entry) => [
    ...itemsOf(entry && nodeAt(entry, ["env_file"])).flatMap(textOf),
    ...textOf(entry && nodeAt(entry, ["project_directory"])).map((folder) => `${folder}/.env`),
  ])
}

/** The variables that secrets and configs take their content from. */
const contentVariablesIn = (root: Node): ReadonlyArray<string> =>
  ["secrets", "configs"]
    .flatMap((section) => [...mappingOf(nodeAt(root, [section])).values()])
    .flatMap(({ node }) => textOf(nodeAt(node, ["environment"])))

/**
 * The values of `madeUpVariables`, and those that programs need to start: logins, ports in commands, and tags that
 * exist. A rehearsal needs none of these, because it runs no programs. A variable that is set, even to nothing, gets none.
 */
export function runnableVariables(documents: ReadonlyArray<Document>, env: Environment): Environment {
  const found = new Map(Object.entries(madeUpVariables(documents, env).env))
  const add = (name: string, value = madeUpWord(name)): void => void found.set(name, found.get(name) ?? value)
  for (const { root } of documents) {
    for (const name of [...passedOnIn(root).filter((name) => login.test(name)), ...contentVariablesIn(root)]) add(name)
    for (const { path, text, node } of templatesIn(root, ""))
      for (const name of variablesOf(node).keys()) {
        if (name === "" || !useWithoutDefault(name).test(text)) continue
        const around = `${path}=${text.replace(useWithoutDefault(name), "§")}`
        const [, setting = ""] = /(\w+)[= ]["']?§/.exec(around) ?? []
        if (/\.image=.*:§(-[\w.-]+)?$/.test(around) && found.get(name) === madeUpWord(name)) found.set(name, "latest")
        else if (/PORT$/i.test(name) && /\.(command|entrypoint|test)=/.test(around)) add(name, `${madeUpPorts - 1}`)
        else if (login.test(name) || login.test(setting)) add(name)
      }
  }
  return Object.fromEntries([...found].filter(([name]) => !Object.hasOwn(env, name)))
}
