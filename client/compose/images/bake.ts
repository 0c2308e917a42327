import { imageOf } from "../../../compose/engine/project.ts"
import type { Build, Project } from "../../../compose/spec/types.ts"
import { taggedImage } from "../../../core/image-name.ts"
import { resolve } from "../../../core/platform/path.ts"
import { withValues } from "../environment.ts"

export interface BuildOptions {
  /** Whether to hide the builder's output. */
  readonly quiet?: boolean
  readonly noCache?: boolean
  readonly pull?: boolean
  readonly push?: boolean
  /** Whether to only check the Dockerfiles, and build nothing. */
  readonly check?: boolean
  /** Whether to only print the bake file, and build nothing. */
  readonly print?: boolean
  /** Build arguments as NAME=VALUE, which override those of the file. */
  readonly args?: ReadonlyArray<string>
  /** Bytes of memory for the containers that build. */
  readonly memory?: number | undefined
  readonly ssh?: string
  readonly builder?: string
  readonly provenance?: string
  readonly sbom?: string
  /** Whether the images are for this engine's containers, so that one platform is enough. */
  readonly isToRun?: boolean
  /** Leaves out compose's labels, so that equal sources give one image, whatever the service or Drydock's version. */
  readonly isUnlabelled?: boolean
  /** Whether the images only travel to a cluster, from containerd's store. Only the engine's own builder heeds it. */
  readonly isToShip?: boolean
  /** Called before the classic builder begins a service, because the builder's output does not name the service. */
  readonly onBuild?: (service: string) => void
}

/** An image to build, with all that options and environment add to its service's `build`. */
export interface BuildTarget {
  readonly key: string
  readonly image: string
  readonly build: Build
  /** The Dockerfile's text, as far as it can be read here. */
  readonly dockerfile: string
  readonly isPushed: boolean
}

export const isRemote = (context: string): boolean => /^([a-z+]+:\/\/|git@|github\.com\/)/.test(context)

/** Keys of `build` that the engine's classic builder does not know, and what they are called in its refusal. */
const buildKitKeys: ReadonlyArray<readonly [keyof Build, string]> = [
  ["privileged", "privileged mode"],
  ["additional_contexts", "additional contexts"],
  ["ssh", "SSH keys"],
  ...(["secrets", "cache_to", "entitlements", "no_cache_filter", "provenance", "sbom", "ulimits"] as const).map(
    (key) => [key, key] as const,
  ),
]

/** The first feature of a build that needs BuildKit, from its keys or its Dockerfile. */
export function buildKitFeature(build: Build, dockerfile: string): string | undefined {
  if ((build.platforms?.length ?? 0) > 1) return "multi-arch build"
  const syntax =
    /^\s*(run|copy|add)\s+((--\S+\s+)*--(exclude|link|mount|network|parents|security)(=|\s)|.*<<-?["']?\w)/im
  return (
    buildKitKeys.find(([key]) => build[key] !== undefined)?.[1] ??
    (syntax.test(dockerfile.replace(/\\\r?\n/g, " ")) ? "this Dockerfile" : undefined)
  )
}

/** The targets whose images a Dockerfile names in FROM or `--from`: they have to be built first. */
export function namedBases(
  { image, dockerfile }: BuildTarget,
  all: ReadonlyArray<BuildTarget>,
): ReadonlyArray<BuildTarget> {
  const stages = [...dockerfile.matchAll(/^\s*from\s.*\sas\s+(\S+)/gim)].map(([, stage]) => stage)
  const named = [...dockerfile.matchAll(/^\s*(?:from\s+(?:--\S+\s+)*|copy\s+(?:--\S+\s+)*--from=)(\S+)/gim)].flatMap(
    ([, name = ""]) => (stages.includes(name) ? [] : [taggedImage(name)]),
  )
  return all.filter((other) => other.image !== image && named.includes(taggedImage(other.image)))
}

/**
 * The output of an image that is only shipped. BuildKit reuses a layer's first file for all later exports, including the
 * user's own. So the compression has to be one that every engine reads.
 */
const shippedOutput = "type=docker,compression=gzip,compression-level=1,unpack=false"

/** The JSON file by which `docker buildx bake` builds these targets. */
export function bakeFile(project: Project, targets: ReadonlyArray<BuildTarget>, options: BuildOptions): string {
  const { check, isToShip } = options
  // Bake allows no dots in names.
  const names = new Map<string, string>()
  for (const { key } of targets) {
    let name = key.replaceAll(".", "_")
    while ([...names.values()].includes(name)) name += "_"
    names.set(key, name)
  }
  const entries = targets.map((target) => {
    const contexts = [
      ...namedBases(target, targets).map(
        ({ key, image }) => [taggedImage(image).replace(/:latest$/, ""), `service:${key}`] as const,
      ),
      ...(target.build.additional_contexts ?? []),
    ].map(([name, context]) => [
      name,
      context.replace(/^service:(.*)/, (_, key: string) =>
        names.has(key) ? `target:${names.get(key)}` : `docker-image://${imageOf(project, key)}`,
      ),
    ])
    const fields = {
      ...bakeTarget(project, target),
      contexts: Object.fromEntries(contexts),
      ...(isToShip && !target.isPushed && { output: [shippedOutput] }),
      ...(check && { call: "lint", output: [] }),
    }
    return [
      names.get(target.key),
      Object.fromEntries(
        Object.entries(fields).filter(([, value]) => typeof value !== "object" || Object.keys(value).length > 0),
      ),
    ]
  })
  const file = { group: { default: { targets: [...names.values()] } }, target: Object.fromEntries(entries) }
  // Every string of a bake file is a template.
  return `${JSON.stringify(file, undefined, 2).replace(/([$%])\{/g, "$1$1{")}\n`
}

function bakeTarget(project: Project, { image, build, isPushed }: BuildTarget): object {
  const { context = ".", dockerfile, platforms = [] } = build
  const hosts = new Map<string, string>()
  for (const [host = "", address] of (build.extra_hosts ?? []).map((entry) => entry.split(/[=:](.*)/)))
    hosts.set(host, [hosts.get(host), address].filter(Boolean).join(","))
  return {
    context,
    dockerfile: dockerfile === undefined || isRemote(context) ? dockerfile : resolve(context, dockerfile),
    "dockerfile-inline": build.dockerfile_inline,
    args: withValues(build.args ?? []),
    labels: Object.fromEntries(build.labels ?? []),
    tags: [...(build.tags ?? []), image],
    "cache-from": build.cache_from,
    "cache-to": build.cache_to,
    target: build.target,
    secret: build.secrets?.map(({ source = "", target = source }) => {
      const { file, environment } = project.secrets.get(source) ?? {}
      return environment === undefined
        ? `id=${target},type=file,src=${file}`
        : `id=${target},type=env,env=${environment}`
    }),
    ssh: build.ssh?.map((key) => key.replace(/^([^=]*): /, "$1=")),
    platforms,
    pull: build.pull,
    "no-cache": build.no_cache,
    network: build.network,
    "no-cache-filter": build.no_cache_filter,
    "shm-size": build.shm_size,
    ulimits: [...(build.ulimits ?? [])].map(([name, limit]) =>
      typeof limit === "object" ? `${name}=${limit?.soft}:${limit?.hard}` : `${name}=${limit}`,
    ),
    entitlements: entitlementsOf(build),
    "extra-hosts": Object.fromEntries(hosts),
    output: [platforms.length > 1 ? `type=image,push=${isPushed}` : isPushed ? "type=registry" : "type=docker"],
    attest: (["provenance", "sbom"] as const).flatMap((type) => {
      const value = build[type]
      return value === undefined
        ? []
        : [`type=${type}${value === "true" ? "" : `,${value === "false" ? "disabled=true" : value}`}`]
    }),
  }
}

export const entitlementsOf = ({ entitlements = [], privileged, network }: Build): ReadonlyArray<string> => [
  ...new Set([
    ...entitlements,
    ...(privileged ? ["security.insecure"] : []),
    ...(network === "host" ? ["network.host"] : []),
  ]),
]
