// What a compose file says about a service, beyond what ends up in its spec.

import * as Result from "effect/Result"
import { isHandledKey } from "../../client/deploy/convert.ts"
import { restrictingKeys } from "../../compose/convert/stack-restrictions.ts"
import { mappingOf, type Node, nodeAt } from "../../compose/document.ts"
import { descope, type LoadedStack, type Project, type ReadFile, type StackSpecs } from "../../compose/index.ts"
import type { AnyKey, Runner } from "../../compose/keys/key.ts"
import { service as serviceKey } from "../../compose/keys/service.ts"
import { triggeredJobs } from "../../compose/spec/jobs.ts"
import { itemsOf } from "../../compose/spec/nodes.ts"
import { addressOfPort } from "../../compose/stack/ports.ts"
import { withSlashes } from "../../core/client-path.ts"
import { cleanPath } from "../../core/go/path.ts"
import { type Address, addressesOf, type ContainerFile } from "../../core/model/addresses.ts"
import type { ContainerSpec } from "../../core/model/container-spec.ts"
import { useOf } from "../../core/model/mounts.ts"
import { readdirSync } from "../../core/platform/files.ts"
import { type Template, templatesIn } from "../../sim/assumptions/variables.ts"
import { composeNamesOf } from "../../sim/cluster/ignored-names.ts"
import { hostNamesOf } from "./calls.ts"

export interface ServiceSource {
  readonly addresses: ReadonlyArray<Address>
  readonly files: ReadonlyArray<ContainerFile>
  /** The keys that the target ignores: "shm_size", "networks.ipv4_address". */
  readonly ignored: ReadonlyArray<string>
  /** The service's values that contain a `$`, before interpolation. */
  readonly templates: ReadonlyArray<Template>
  /** Variables that a list in `environment` writes as NAME:value, which sets nothing. */
  readonly withoutValue: ReadonlyArray<string>
  /**
   * The DNS names that only docker compose gives the service: `container_name`, and aliases in other services' `links`.
   */
  readonly composeNames: ReadonlyArray<string>
  /** The conditions in the service's `depends_on`, by dependency. Empty if the target ignores them. */
  readonly waitsFor: ReadonlyMap<string, string>
  /** The service's `network_mode`. Undefined unless docker compose runs it on one host. */
  readonly networkMode?: string | undefined
  /** The container ports that the file publishes on only one address, such as 127.0.0.1. */
  readonly privatePorts: ReadonlyArray<number>
  readonly externalVolumes: ReadonlyArray<string>
  readonly externalNetworks: ReadonlyArray<string>
  readonly internalNetworks: ReadonlyArray<string>
  /**
   * The configs and secrets that come from a file and have no version in their names, such as "configs.site". Empty for
   * `drydock deploy`, which replaces changed ones.
   */
  readonly fixedNames: ReadonlyArray<string>
  /** Whether the service is a job that a trigger starts, and that does not start with the project. */
  readonly isTriggered?: boolean
  /** Whether `drydock deploy`, and not the file, has chosen the service's update order. */
  readonly hasDefaultOrder?: boolean
  readonly isBuilt?: boolean
  /**
   * Whether the service's environment may be incomplete: it has an `env_file`, and the checkout lacks one of the
   * stack's.
   */
  readonly hasUnknownEnv?: boolean
  /** Whether another service waits for this one to complete. */
  readonly isAwaited?: boolean
}

/** The empty source for a service that was read from a swarm, and so has no file. */
export const noSource: ServiceSource = {
  addresses: [],
  files: [],
  ignored: [],
  templates: [],
  withoutValue: [],
  composeNames: [],
  waitsFor: new Map(),
  privatePorts: [],
  externalVolumes: [],
  externalNetworks: [],
  internalNetworks: [],
  fixedNames: [],
}

export interface Loaded extends LoadedStack {
  readonly runner: Runner
  readonly specs: StackSpecs
  /** The files as a Compose project. Absent if they are read as `docker stack` reads them. */
  readonly project?: Project | undefined
  /** The YAML tree of each file, before interpolation. */
  readonly written: ReadonlyArray<Node>
  readonly workingDir: string
  /** The mounted paths that `drydock deploy` copies to the nodes. Undefined for other targets. */
  readonly shippedPaths?: ReadonlyArray<string> | undefined
  /** Files that the stack names, and that the checkout lacks. */
  readonly missing: ReadonlySet<string>
}

export function sourcesOf(loaded: Loaded, read: ReadFile): ReadonlyMap<string, ServiceSource> {
  const { config, specs, project, runner, written, missing } = loaded
  const isDeploy = loaded.shippedPaths !== undefined
  const honoured = loaded.forDeploy && restrictingKeys(config)
  const isHonoured = (key: string) => honoured?.has(key) || (isDeploy && isHandledKey(key))
  const services = [...(project ?? config).services]
  const composeNames = (name: string): ReadonlyArray<string> => composeNamesOf(services, name)
  const names = new Set([
    ...specs.services.flatMap((spec) => hostNamesOf(spec, specs.namespace)),
    ...services.flatMap(([name]) => composeNames(name)),
  ])
  const waits = [...(project?.services.values() ?? [])].flatMap(({ depends_on = [] }) => [...depends_on])
  const triggered = project ? triggeredJobs(project) : []
  const nodesAt = (...path: ReadonlyArray<string>) => written.flatMap((root) => nodeAt(root, path) ?? [])
  const ofStack = {
    externalVolumes: [...config.volumes].flatMap(([key, { external, name = key }]) => (external ? name : [])),
    externalNetworks: specs.externalNetworks,
    internalNetworks: specs.networks.flatMap(({ name, body }) => (body.Internal ? name : [])),
  }
  return new Map(
    specs.services.map((spec): [string, ServiceSource] => {
      const name = descope(specs.namespace, spec.Name)
      const container = spec.TaskTemplate.ContainerSpec ?? {}
      const own = project?.services.get(name)
      const nodes = loaded.documents.flatMap(({ root }) => nodeAt(root, ["services", name]) ?? [])
      const files = filesOf(container, loaded, read)
      const section = own?.triggers ? "jobs" : "services"
      const envFiles = nodesAt(section, name, "env_file").length
      const fixedNames = (["configs", "secrets"] as const).flatMap((kind) =>
        (config.services.get(name)?.[kind] ?? []).flatMap(({ source = "" }) => {
          const isRenamed = nodesAt(kind, source, "name").length > 0
          return config[kind].get(source)?.file !== undefined && !isRenamed && !/\d$/.test(source)
            ? `${kind}.${source}`
            : []
        }),
      )
      const source: ServiceSource = {
        ...ofStack,
        addresses: addressesOf(container, names, files),
        files,
        ignored: [
          ...new Set([
            ...nodes.flatMap((node) => ignoredKeys(serviceKey, node, runner, [])).filter((key) => !isHonoured(key)),
            ...(specs.dropped ?? []).flatMap(({ service, key, isRestriction }) =>
              service === name && !isRestriction ? key : [],
            ),
          ]),
        ],
        templates: nodesAt(section, name).flatMap((node) => templatesIn(node, "")),
        withoutValue: nodes
          .flatMap((node) => nodeAt(node, ["environment"]) ?? [])
          .flatMap(itemsOf)
          .flatMap((item) => (item.kind === "scalar" && /^([\w.-]+):[^=]*$/.exec(String(item.value))?.[1]) || []),
        composeNames: composeNames(name),
        waitsFor: new Map([...(own?.depends_on ?? [])].map(([other, { condition = "" }]) => [other, condition])),
        networkMode: runner === "compose" ? own?.network_mode : undefined,
        privatePorts: (spec.EndpointSpec?.Ports ?? []).flatMap(({ PublishedPort = 0, TargetPort = 0 }) => {
          // Docker's loader drops a port's address, so it has to be found in the file and not in the spec.
          const isWidened = loaded.widenedPorts?.some(
            ({ published, target }) => published === PublishedPort && target === TargetPort,
          )
          const isBound = own?.ports?.some(({ host_ip = "", target }) => target === TargetPort && /[1-9]/.test(host_ip))
          const isKept = config.services
            .get(name)
            ?.ports?.some((port) => port.target === TargetPort && addressOfPort(port))
          return isWidened || isBound || isKept ? TargetPort : []
        }),
        fixedNames: isDeploy ? [] : fixedNames,
        isTriggered: triggered.includes(name),
        hasDefaultOrder: isDeploy && own?.deploy?.update_config?.order === undefined,
        isBuilt: (runner === "compose" || isDeploy) && own?.build !== undefined,
        hasUnknownEnv: envFiles > 0 && [...missing].some((path) => !isFileObject(loaded, path)),
        isAwaited: waits.some(([other, { condition }]) => other === name && condition?.includes("completed")),
      }
      return [name, source]
    }),
  )
}

const isFileObject = ({ config }: LoadedStack, path: string): boolean =>
  [...config.secrets.values(), ...config.configs.values()].some(({ file }) => file === path)

/**
 * Finds the ignored keys below a node. It uses the loader's table of keys, which also has those that Docker ignores
 * without a warning.
 */
function ignoredKeys(key: AnyKey, node: Node, runner: Runner, path: ReadonlyArray<string>): ReadonlyArray<string> {
  const { ignored, deprecated, inner = {} } = key.attributes
  // For compose only keys with a warning count, because the silent ones include defaults that the loader fills in.
  if (runner === "compose" ? ignored?.compose === "warning" : ignored?.[runner] || deprecated) return [path.join(".")]
  const fields = [...mappingOf(node)]
  return [
    ...fields.flatMap(([name, field]) => {
      const named = Object.hasOwn(inner, name) ? inner[name] : undefined
      const child = named ?? inner["*"]
      return child ? ignoredKeys(child, field.node, runner, named ? [...path, name] : path) : []
    }),
    ...itemsOf(node).flatMap((item) => (inner["[]"] ? ignoredKeys(inner["[]"], item, runner, path) : [])),
  ]
}

const configFile = /(\.(conf|cfg|ya?ml|toml|template)|Caddyfile)$/
const filesInFolder_max = 100
const fileBytes_max = 256 * 1024

/** A container's configs, and the config files that it mounts from the checkout. */
function filesOf(
  container: ContainerSpec,
  { specs, workingDir }: Loaded,
  read: ReadFile,
): ReadonlyArray<ContainerFile> {
  const configs = (container.Configs ?? []).flatMap(({ ConfigName, File }): ReadonlyArray<ContainerFile> => {
    const { Data = "" } = specs.configs.find(({ Name }) => Name === ConfigName) ?? {}
    return File ? [{ path: File.Name, key: "configs", text: Buffer.from(Data, "base64").toString() }] : []
  })
  const mounted = (container.Mounts ?? [])
    .filter((mount) => withSlashes(useOf(mount).hostPath ?? "").startsWith(`${withSlashes(workingDir)}/`))
    .flatMap(({ Source = "", Target = "" }) =>
      configPaths(Source, Target).flatMap((below): ReadonlyArray<ContainerFile> => {
        const bytes = Result.getOrUndefined(read(Source + below))
        return bytes ? [{ path: cleanPath(Target + below), key: "volumes", text: Buffer.from(bytes).toString() }] : []
      }),
    )
  return [...configs, ...mounted].filter(({ text }) => text.length > 2 && text.length <= fileBytes_max)
}

/** The config files of a mount, relative to it: the mount itself, or the files of a folder such as /etc/nginx/conf.d. */
function configPaths(source: string, target: string): ReadonlyArray<string> {
  if (configFile.test(target)) return [""]
  if (!/^(\/usr\/local)?\/etc\//.test(target)) return []
  try {
    const names = readdirSync(source).filter((name) => configFile.test(name))
    return names
      .sort()
      .slice(0, filesInFolder_max)
      .map((name) => `/${name}`)
  } catch {
    // The source is missing from the checkout, or is not a folder.
    return []
  }
}
