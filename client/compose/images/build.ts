import * as Result from "effect/Result"
import { withBases } from "../../../compose/engine/images.ts"
import { labels } from "../../../compose/engine/labels.ts"
import { type EngineProject, imageOf, selectedServices, topologicalOrder } from "../../../compose/engine/project.ts"
import type { Build, Project, Service } from "../../../compose/spec/types.ts"
import { isOnDrive, withSlashes } from "../../../core/client-path.ts"
import { existsSync } from "../../../core/platform/files.ts"
import { relative, resolve } from "../../../core/platform/path.ts"
import { drydockVersion } from "../../../core/version.ts"
import type { Caller } from "../../caller.ts"
import { BuildKitOffError, CliError, interrupted } from "../../errors.ts"
import { packContext } from "../../files/archive.ts"
import { readFile } from "../../files/read.ts"
import { interruptible } from "../../interruptible.ts"
import { pullImage } from "../../registry/pull.ts"
import { tagImage } from "../../registry/push.ts"
import { registryConfig } from "../../registry/registry-auth.ts"
import { progressOf } from "../../stream.ts"
import { canRunBuildx, hasBuildx, hasOldBuildx, runBuildx } from "../buildx.ts"
import { assignments, type Environment, isTrue, proxyVariables, withValues } from "../environment.ts"
import type { OpenProject } from "../open.ts"
import { isSimulated } from "../state.ts"
import {
  type BuildOptions,
  type BuildTarget,
  bakeFile,
  buildKitFeature,
  entitlementsOf,
  isRemote,
  namedBases,
} from "./bake.ts"
import { pushImages } from "./registry.ts"

/**
 * Gives a service that is built the platform of DOCKER_DEFAULT_PLATFORM, unless it names one. The platform is part of
 * its hash.
 */
export function withPlatform(
  service: Service,
  key: string,
  { DOCKER_DEFAULT_PLATFORM: platform }: Environment,
): Service {
  if (!platform || service.build === undefined || service.platform !== undefined) return service
  if (service.build.platforms?.includes(platform) === false)
    throw new CliError(
      `service "${key}" build.platforms does not support value set by DOCKER_DEFAULT_PLATFORM: ${platform}`,
    )
  return { ...service, platform }
}

/** Builds the images of services, and those that they are built from. Throws CliError when one fails. */
export async function buildImages(
  caller: Caller,
  opened: OpenProject,
  keys: ReadonlyArray<string>,
  options: BuildOptions,
): Promise<void> {
  const { whole, progress } = opened
  const targets = withBases(whole, distinctBuilds(whole, keys)).map((key) => targetOf(caller, opened, key, options))
  if (options.print) return caller.out(bakeFile(whole, targets, options))
  const quiet = options.quiet || progress.mode === "quiet"
  const own = { ...options, quiet }
  const builder = progress.isDry ? undefined : await builderFor(caller, targets, options)
  if (builder === "bake") await buildWithBake(caller, opened, targets, own)
  if (builder === "bake each")
    for (const target of inOrder(whole, targets)) await buildWithBake(caller, opened, [target], own)
  if (builder === "classic") await buildClassically(caller, opened, inOrder(whole, targets), own)
  if (!options.check) for (const { image } of targets) progress.tell({ id: image, status: "Built", end: "done" })
}

/** Keeps one service of each group that builds the same image from the same sources. */
function distinctBuilds(project: EngineProject, keys: ReadonlyArray<string>): ReadonlyArray<string> {
  const identity = (key: string): string => {
    const { build, platform } = project.services.get(key) ?? {}
    return JSON.stringify([imageOf(project, key), build, platform], (_, value: unknown) =>
      value instanceof Map ? [...value] : typeof value === "bigint" ? String(value) : value,
    )
  }
  return [...new Map(keys.toSorted().map((key) => [identity(key), key])).values()]
}

function targetOf(caller: Caller, { whole, env }: OpenProject, key: string, options: BuildOptions): BuildTarget {
  const { build: own = {}, platform, image } = withPlatform(whole.services.get(key) ?? {}, key, env)
  const { context = ".", dockerfile = "Dockerfile", dockerfile_inline: inline, platforms = [] } = own
  const { ssh, provenance, sbom, isToRun } = options
  const path = resolve(context, dockerfile)
  const build: Build = {
    ...own,
    args: new Map<string, string | null>([
      ...proxyVariables(caller),
      ...(own.args ?? []),
      ...assignments(options.args ?? [], env),
    ]),
    // These labels tell `down --rmi local` which images were built for the project.
    labels: new Map([
      ...(own.labels ?? []),
      [labels.project, whole.name],
      [labels.service, key],
      [labels.version, drydockVersion],
    ]),
    ...(options.isUnlabelled && { labels: new Map(own.labels) }),
    platforms: platforms.length === 0 || (isToRun && platforms.length > 1) ? (platform ? [platform] : []) : platforms,
    ...(options.pull && { pull: true }),
    ...(options.noCache && { no_cache: true }),
    ...(ssh && { ssh: [...(own.ssh ?? []), ssh] }),
    ...(provenance && { provenance }),
    ...(sbom && { sbom }),
  }
  return {
    key,
    build,
    image: imageOf(whole, key),
    isPushed: options.push === true && image !== undefined,
    // A missing Dockerfile is no error here, because the builder reports it.
    dockerfile: inline ?? new TextDecoder().decode(Result.getOrUndefined(readFile(path))),
  }
}

/**
 * Chooses the builder. As in docker compose, that is BuildKit where buildx is installed, unless DOCKER_BUILDKIT turns
 * it off. A simulated engine gets the faster classic builder unless a build needs BuildKit. It then bakes each target
 * separately, because it cannot pass the result of one build to another.
 */
async function builderFor(
  caller: Caller,
  targets: ReadonlyArray<BuildTarget>,
  { check, builder }: BuildOptions,
): Promise<"bake" | "bake each" | "classic"> {
  const feature = check
    ? "--check"
    : builder
      ? "--builder"
      : targets.map(({ build, dockerfile }) => buildKitFeature(build, dockerfile)).find(Boolean)
  const { DOCKER_BUILDKIT: wish } = caller.env
  const isOff = Boolean(wish) && !isTrue(wish)
  if (isOff && feature) throw new BuildKitOffError(feature)
  if (isOff || !canRunBuildx || !(feature || hasBuildx(caller))) return "classic"
  if (!(await isSimulated(caller))) return "bake"
  return feature ? "bake each" : "classic"
}

async function buildWithBake(
  caller: Caller,
  { whole, progress, env, variables }: OpenProject,
  targets: ReadonlyArray<BuildTarget>,
  options: BuildOptions,
): Promise<void> {
  if (options.memory !== undefined) caller.err("WARNING: --memory is not supported by BuildKit and will be ignored\n")
  const secrets = targets
    .flatMap(({ build }) => build.secrets ?? [])
    .flatMap(({ source = "" }) => {
      const name = whole.secrets.get(source)?.environment
      return name === undefined ? [] : [[name, variables.get(`secrets.${source}`) ?? env[name] ?? ""] as const]
    })
  const buildxModes: Readonly<Record<string, string>> = { json: "rawjson", tty: "auto" }
  const mode = options.quiet ? "quiet" : (buildxModes[progress.mode] ?? "plain")
  progress.leave()
  const isDrawn = mode === "auto"
  const bake = (permissions: ReadonlyArray<string>) =>
    runBuildx(caller, {
      args: [
        ...["bake", "--file", "-", "--progress", mode],
        ...permissions,
        ...(options.builder ? [`--builder=${options.builder}`] : []),
      ],
      // The file goes to standard input, so that other users of the host cannot read the build arguments.
      input: (isEngines) => bakeFile(whole, targets, { ...options, isToShip: isEngines && options.isToShip === true }),
      env: {
        ...Object.fromEntries(secrets),
        // Turn attestations off: one has the time of its build, and would give an unchanged image a new digest.
        ...(options.isToRun && { BUILDX_NO_DEFAULT_ATTESTATIONS: "1" }),
      },
      isDrawn,
    })

  // Bake would ask before it uses files outside this folder, or the SSH agent, which the compose file has named.
  const allowed = new Set(["fs=*", "ssh", ...targets.flatMap(({ build }) => entitlementsOf(build))])
  // An old buildx refuses --allow before it builds. Asking for its version would delay every build, so that is done
  // first only where the refusal would reach the terminal.
  if (!isDrawn || !(await hasOldBuildx(caller))) {
    try {
      return await bake([...allowed].map((name) => `--allow=${name}`))
    } catch (error) {
      if (!(error instanceof CliError && error.message.startsWith("unknown flag: --allow"))) throw error
    }
  }
  checkForOldBuildx(targets, options)
  await bake([])
}

/** Refuses the keys that an old buildx would silently ignore. */
function checkForOldBuildx(targets: ReadonlyArray<BuildTarget>, { check }: BuildOptions): void {
  if (check) throw new CliError("--check needs a newer buildx: upgrade it")
  for (const { key, build } of targets) {
    const refusal = (name: string, other = ""): CliError =>
      new CliError(`service ${key}: build.${name} needs a newer buildx: upgrade it${other}`)
    if (build.privileged) throw refusal("privileged")
    if (build.entitlements?.length) throw refusal("entitlements")
    if (build.network && build.network !== "default") throw refusal("network", ", or set DOCKER_BUILDKIT=0")
    if (build.extra_hosts?.length) throw refusal("extra_hosts", ", or set DOCKER_BUILDKIT=0")
  }
}

/** Orders the targets so that each comes after those that it depends on, or is built from. */
function inOrder(project: Project, targets: ReadonlyArray<BuildTarget>): ReadonlyArray<BuildTarget> {
  const byKey = (key: string) => targets.filter((target) => target.key === key)
  const before = (key: string) => [
    ...withBases(project, [key]),
    ...byKey(key).flatMap((target) => namedBases(target, targets).map((base) => base.key)),
  ]
  return topologicalOrder(selectedServices(project), before).flatMap(byKey)
}

async function buildClassically(
  caller: Caller,
  opened: OpenProject,
  targets: ReadonlyArray<BuildTarget>,
  options: BuildOptions,
): Promise<void> {
  const { progress } = opened
  for (const target of targets) {
    options.onBuild?.(target.key)
    progress.tellAmong({ id: target.key, text: "Building" })
    progress.leave()
    await buildOnEngine(caller, target, options).catch((error: unknown) => standIn(caller, target, error))
  }
  await pushImages(
    caller,
    opened,
    targets.flatMap(({ key, isPushed }) => (isPushed ? [key] : [])),
  )
}

/** Gives the names of a failed build to the caller's stand-in. If it has none, the error is thrown. */
async function standIn(caller: Caller, { key, image, build }: BuildTarget, error: unknown): Promise<void> {
  if (!caller.standInFor || !(error instanceof CliError) || error.exitCode === interrupted) throw error
  const other = caller.standInFor(key, error)
  await pullImage(caller, other)
  for (const tag of [image, ...(build.tags ?? [])]) await tagImage(caller, other, tag)
}

/** Builds with the engine's classic builder, through POST /build. */
async function buildOnEngine(
  caller: Caller,
  { image, build, dockerfile: content }: BuildTarget,
  { quiet, memory }: BuildOptions,
): Promise<void> {
  const { context = ".", dockerfile: path = "Dockerfile" } = build
  const remote = isRemote(context) ? context : undefined
  if (!remote && !existsSync(context))
    throw new CliError(`unable to prepare context: path ${JSON.stringify(context)} not found`)

  const inside = remote ? path : withSlashes(relative(context, resolve(context, path)))
  const dockerfile =
    build.dockerfile_inline !== undefined || inside.startsWith("..") || isOnDrive(inside)
      ? { name: ".dockerfile.compose", content }
      : { name: inside }
  const request = {
    method: "POST",
    query: {
      t: image,
      remote,
      dockerfile: dockerfile.name,
      target: build.target,
      platform: build.platforms?.[0],
      memory,
      rm: 1,
      nocache: build.no_cache ? 1 : undefined,
      pull: build.pull ? 1 : undefined,
      networkmode: build.network,
      extrahosts: build.extra_hosts?.join(",").replaceAll("=", ":"),
      shmsize: build.shm_size,
      buildargs: JSON.stringify(withValues(build.args ?? [])),
      labels: JSON.stringify(Object.fromEntries(build.labels ?? [])),
      cachefrom: build.cache_from && JSON.stringify(build.cache_from),
    },
    headers: registryConfig(caller),
    ...(!remote && { body: await packContext(context, dockerfile, caller.isPrivate) }),
  } as const

  await interruptible(caller, async (signal) => {
    for await (const { stream } of progressOf(caller.engine.stream("/build", { ...request, signal })))
      if (stream !== undefined && !quiet) caller.out(stream)
  })
  for (const tag of build.tags ?? []) await tagImage(caller, image, tag)
}
