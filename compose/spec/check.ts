import { quote } from "../../core/go/quote.ts"
import { parseAddress } from "../../core/ip.ts"
import type { Node } from "../document.ts"
import type { ComposeError, Position } from "../errors.ts"
import { goText } from "../scalar-text.ts"
import { errorAt } from "./load-failure.ts"
import { child, fieldsOf, has, itemsOf, textOf } from "./nodes.ts"
import type { Project, Service } from "./types.ts"

/* Consistency checks, which no schema can express. */

const exclusive = (node: Node, path: string, keys: ReadonlyArray<string>): string | undefined => {
  const given = keys.filter((key) => has(node, key))
  if (given.length > 1) return `${path}: ${keys.join("|")} attributes are mutually exclusive`
  if (given.length === 1 || has(node, "driver") || has(node, "external")) return undefined
  return `${path}: one of ${keys.join("|")} must be set`
}

const external = (node: Node, path: string): string | undefined => {
  if (goText(child(node, "external") ?? node) !== "true") return undefined
  const other = [...fieldsOf(node).keys()].find((key) => key !== "name" && key !== "external" && !key.startsWith("x-"))
  return other === undefined ? undefined : `${path}: conflicting parameters "external" and ${quote(other)} specified`
}

interface Found {
  readonly message: string | undefined
  readonly node: Node
}

const deviceRequests = (list: Node | undefined, path: string): ReadonlyArray<Found> =>
  itemsOf(list).map((node) => ({
    node,
    message:
      has(node, "count") && has(node, "device_ids")
        ? `${path}.[]: "count" and "device_ids" attributes are exclusive`
        : undefined,
  }))

const reservedDevices = ["deploy", "resources", "reservations", "devices"]

const inService = (service: Node, path: string): ReadonlyArray<Found> => [
  ...itemsOf(child(service, "ports")).map((node) => {
    const ip = textOf(child(node, "host_ip"))
    return {
      node,
      message: ip === undefined || parseAddress(ip) ? undefined : `${path}.ports.[]: invalid ip address: ${ip}`,
    }
  }),
  ...itemsOf(child(child(service, "develop"), "watch")).map((node) => ({
    node,
    message: textOf(child(node, "path")) === "" ? `${path}.develop.watch.[].path: value can't be blank` : undefined,
  })),
  ...deviceRequests(child(service, "gpus"), `${path}.gpus`),
  ...deviceRequests(reservedDevices.reduce(child, service), [path, ...reservedDevices].join(".")),
]

/** Validates the values of a canonical tree, including unused services and objects. */
export const checkValues = (root: Node): ReadonlyArray<ComposeError> => {
  const each = (section: string, check: (node: Node, path: string) => string | undefined): ReadonlyArray<Found> =>
    [...fieldsOf(child(root, section))].map(([key, { node }]) => ({ node, message: check(node, `${section}.${key}`) }))
  const found: ReadonlyArray<Found> = [
    ...each("volumes", external),
    ...each("configs", (node, path) => exclusive(node, path, ["file", "environment", "content"])),
    ...each("secrets", (node, path) => exclusive(node, path, ["file", "environment"])),
    ...["services", "jobs"].flatMap((section) =>
      [...fieldsOf(child(root, section))].flatMap(([key, { node }]) => inService(node, `${section}.${key}`)),
    ),
  ]
  return found.flatMap(({ message, node }) => (message === undefined ? [] : [errorAt("consistency", message, node.at)]))
}

interface CheckContext {
  /** The position of a path in its file. */
  readonly placeOf: (...keys: ReadonlyArray<string>) => Position | undefined
  readonly forSwarm: boolean
}

interface Checking extends CheckContext {
  readonly project: Project
  readonly disabled: ReadonlySet<string>
  readonly errors: Array<ComposeError>
}

const invalid = "invalid compose project"

const checkBuild = (name: string, { build, platform }: Service, at: Checking): void => {
  if (build === undefined) return
  const say = (message: string) =>
    at.errors.push(errorAt("consistency", message, at.placeOf("services", name, "build")))
  if (build.dockerfile_inline !== undefined && build.dockerfile !== undefined) {
    say(`service "${name}" declares mutualy exclusive dockerfile and dockerfile_inline: ${invalid}`)
  }
  for (const [key, context] of build.additional_contexts ?? []) {
    if (!context.startsWith("service:")) continue
    const other = at.project.services.get(context.slice("service:".length))
    if (other?.build !== undefined) continue
    const kind = other === undefined ? "unknown" : "non-buildable"
    say(`service "${name}" declares ${kind} service "${context.slice(8)}" as additional contexts ${key}`)
  }
  if (platform !== undefined && build.platforms !== undefined && !build.platforms.includes(platform)) {
    say(`service.build.platforms MUST include service.platform "${platform}": ${invalid}`)
  }
}

const checkReferences = (name: string, service: Service, at: Checking): void => {
  const { project } = at
  const missing = (kind: string, key: string, known: ReadonlyMap<string, unknown>, names: ReadonlyArray<string>) => {
    for (const one of names) {
      if (known.has(one)) continue
      const message = `service "${name}" refers to undefined ${kind} ${one}: ${invalid}`
      at.errors.push(errorAt("consistency", message, at.placeOf("services", name, key)))
    }
  }
  const sources = (all: ReadonlyArray<{ readonly source?: string }> | undefined) =>
    (all ?? []).map((one) => one.source ?? "")
  missing("network", "networks", project.networks, [...(service.networks?.keys() ?? [])])
  const volumes = (service.volumes ?? []).filter((volume) => volume.type === "volume" && volume.source !== undefined)
  missing("volume", "volumes", project.volumes, sources(volumes))
  missing("build secret", "build", project.secrets, sources(service.build?.secrets))
  missing("config", "configs", project.configs, sources(service.configs))
  missing("model", "models", project.models, [...(service.models?.keys() ?? [])])
  missing("secret", "secrets", project.secrets, sources(service.secrets))
}

const checkDependencies = (name: string, service: Service, at: Checking): void => {
  for (const [other, { required }] of service.depends_on ?? []) {
    if (at.project.services.has(other) || (at.disabled.has(other) && required === false)) continue
    const message = `service "${name}" depends on undefined service "${other}": ${invalid}`
    at.errors.push(errorAt("consistency", message, at.placeOf("services", name, "depends_on", other)))
  }
  const shared = /^service:(.*)$/.exec(service.network_mode ?? "")?.[1]
  if (shared !== undefined && !at.project.services.has(shared)) {
    const message = `service "${shared}" not found for network_mode 'service:${shared}'`
    at.errors.push(errorAt("consistency", message, at.placeOf("services", name, "network_mode")))
  }
}

const twice = (name: string, what: string, other: string): string =>
  `services.${name}: can't set distinct values on '${what}' and '${other}': ${invalid}`

const checkLimits = (name: string, service: Service, at: Checking): void => {
  const { deploy } = service
  const limits = deploy?.resources?.limits
  const reservations = deploy?.resources?.reservations
  const differ = (key: string, other: string, a: unknown, b: unknown, given: unknown) => {
    if (a === undefined || given === undefined || String(a) === String(b ?? 0)) return
    at.errors.push(errorAt("consistency", twice(name, key, other), at.placeOf("services", name, key)))
  }
  if (deploy?.replicas !== undefined) differ("scale", "deploy.replicas", service.scale, deploy.replicas, deploy)
  differ("cpus", "deploy.resources.limits.cpus", service.cpus?.value, limits?.cpus?.value, limits)
  differ("mem_limit", "deploy.resources.limits.memory", service.mem_limit, limits?.memory, limits)
  const reserved = "deploy.resources.reservations.memory"
  differ("mem_reservation", reserved, service.mem_reservation, reservations?.memory, reservations)
  differ("pids_limit", "deploy.resources.limits.pids", service.pids_limit, limits?.pids, limits)
  const scale = service.scale ?? deploy?.replicas ?? 1
  if (scale < 0) {
    const key = service.scale === undefined ? "deploy.replicas" : "scale"
    const message = `services.${name}.${key}: must be greater than or equal to 0`
    at.errors.push(errorAt("consistency", message, at.placeOf("services", name, ...key.split("."))))
  }
  if (scale > 1 && service.container_name !== undefined) {
    const key = service.scale === undefined ? "deploy.replicas" : "scale"
    const message = `services.${key}: can't set container_name and ${name} as container name must be unique: ${invalid}`
    at.errors.push(errorAt("consistency", message, at.placeOf("services", name, "container_name")))
  }
}

const checkMounts = (name: string, service: Service, at: Checking): void => {
  const mounted = new Map<string, string>()
  const mount = (target: string, key: string, index: number) => {
    const place = `services.${name}.${key}[${index}]`
    const earlier = mounted.get(target)
    if (earlier !== undefined) {
      const message = `${place}: target ${target} already mounted as ${earlier}`
      at.errors.push(errorAt("consistency", message, at.placeOf("services", name, key, String(index))))
    }
    mounted.set(target, place)
  }
  for (const [index, tmpfs] of (service.tmpfs ?? []).entries()) mount(tmpfs.split(":")[0] ?? "", "tmpfs", index)
  for (const [index, volume] of (service.volumes ?? []).entries()) mount(volume.target ?? "", "volumes", index)
}

const checkService = (name: string, service: Service, at: Checking): void => {
  const say = (message: string, ...keys: ReadonlyArray<string>) =>
    at.errors.push(errorAt("consistency", message, at.placeOf("services", name, ...keys)))
  if (service.build === undefined && service.image === undefined && service.provider === undefined) {
    say(`service "${name}" has neither an image nor a build context specified: ${invalid}`)
  }
  checkBuild(name, service, at)
  if (service.network_mode !== undefined && service.networks !== undefined) {
    say(`service ${name} declares mutually exclusive \`network_mode\` and \`networks\`: ${invalid}`, "network_mode")
  }
  const [test] = service.healthcheck?.test ?? []
  if (test !== undefined && !["CMD", "CMD-SHELL", "NONE"].includes(test)) {
    say(`healthcheck.test must start either by "CMD", "CMD-SHELL" or "NONE"`, "healthcheck", "test")
  }
  checkDependencies(name, service, at)
  for (const container of [service, ...(service.pre_start ?? [])]) checkReferences(name, container, at)
  checkLimits(name, service, at)
  for (const watch of service.develop?.watch ?? []) {
    if (watch.target !== undefined || watch.action === "rebuild" || watch.action === "restart") continue
    say(`services.${name}.develop.watch: target is required for non-rebuild actions: ${invalid}`, "develop", "watch")
  }
  checkMounts(name, service, at)
}

/** Reports a cycle in `depends_on`, whose services would never start. */
const checkCycles = (at: Checking): void => {
  const done = new Set<string>()
  const visit = (name: string, path: ReadonlyArray<string>): boolean => {
    if (path.includes(name)) {
      const circle = [...path.slice(path.indexOf(name)), name].join(" -> ")
      at.errors.push(
        errorAt("consistency", `dependency cycle detected: ${circle}`, at.placeOf("services", name, "depends_on")),
      )
      return true
    }
    if (done.has(name)) return false
    for (const other of at.project.services.get(name)?.depends_on?.keys() ?? []) {
      if (visit(other, [...path, name])) return true
    }
    done.add(name)
    return false
  }
  for (const name of [...at.project.services.keys()].sort()) if (visit(name, [])) return
}

/**
 * Checks a decoded project: that everything it refers to exists, that each service's keys agree with each other, and
 * that `depends_on` has no cycle.
 */
export const checkProject = (
  project: Project,
  disabled: ReadonlySet<string>,
  context: CheckContext,
): ReadonlyArray<ComposeError> => {
  const at: Checking = { ...context, project, disabled, errors: [] }
  for (const [name, service] of project.services) checkService(name, service, at)
  for (const [name, secret] of project.secrets) {
    if (secret.external || secret.file !== undefined || secret.environment !== undefined) continue
    if (at.forSwarm && secret.driver !== undefined) continue
    const message = `secret "${name}" must declare either \`file\` or \`environment\`: ${invalid}`
    at.errors.push(errorAt("consistency", message, at.placeOf("secrets", name)))
  }
  if (at.errors.length === 0) checkCycles(at)
  return at.errors
}
