// Decides which images are shipped, for which platform, and which engine has or builds them.

import { imageOf } from "../../../compose/engine/project.ts"
import type { ComposeError } from "../../../compose/errors.ts"
import { taggedImage } from "../../../core/image-name.ts"
import type { Platform } from "../../../core/model/node.ts"
import { imageLabel } from "../../../core/model/stack.ts"
import { architecture } from "../../../scheduler/placement/filters.ts"
import * as api from "../../api/index.ts"
import { isSimulated } from "../../compose/state.ts"
import type { Endpoint, Env } from "../../connection/context.ts"
import { namedEndpoint } from "../../connection/endpoint.ts"
import { httpEngine } from "../../connection/http.ts"
import { localEngines } from "../../connection/local-engines.ts"
import type { Engine } from "../../engine-client.ts"
import { ifAnswered } from "../../errors.ts"
import { inspectForPlatform } from "../../shipping/platform.ts"
import type { Builder, BuilderCopy, ImageSources } from "../deployment.ts"
import type { Deployer } from "../events.ts"
import { refusalAt } from "../load.ts"
import type { PresentService } from "../present.ts"
import { lookUpTag } from "./moved-tags.ts"
import { type PlatformFacts, parsePlatform, platformName, platformsFor } from "./platforms.ts"
import type { BuildChoices } from "./published.ts"
import { decide, gatherFacts, sourceRules } from "./rules.ts"

interface Facts extends PlatformFacts {
  readonly builds: BuildChoices
  readonly present: ReadonlyArray<PresentService>
  readonly selected: ReadonlyArray<string>
  readonly buildOn: string
  readonly nodesEmulate?: boolean
}

export async function planImages(caller: Deployer, facts: Facts, refusals: Array<ComposeError>): Promise<ImageSources> {
  const { loaded } = facts
  const { project, env } = loaded
  const byImage = new Map<string, Platform>()
  const nameOf = (key: string): string => taggedImage(imageOf(project, key))
  for (const [key, { build, platform = env.DOCKER_DEFAULT_PLATFORM }] of project.services)
    if (build) byImage.set(nameOf(key), parsePlatform(platform || platformsFor(key, facts)[0] || "amd64"))
  const builder = await chooseBuilder(caller, facts.buildOn, [...byImage.values()])

  const platforms = new Map<string, Platform>()
  const unpublished: Array<string> = []
  const copies = new Map<string, BuilderCopy>()
  const pulled = [...facts.builds].flatMap(([key, choice]) => (choice === "pulled" ? nameOf(key) : []))
  for (const key of facts.selected) {
    // An image that is to be pulled is not taken from the builder, which may have an old build under that name.
    if (pulled.includes(nameOf(key))) continue
    // A service may name the image that another one builds.
    const built = byImage.get(nameOf(key))
    const { image, reason } =
      (!built && (await findUnpublished(caller, builder?.engine ?? caller.engine, key, facts))) || {}
    if (image && reason !== undefined) copies.set(key, { tag: nameOf(key), image, reason })
    const platform = built ?? (image && { OS: image.Os, Architecture: image.Architecture })
    if (platform === undefined) continue
    platforms.set(key, platform)
    if (!built) unpublished.push(key)
    const offered = platformsFor(key, facts)
    if (facts.nodesEmulate || offered.includes(platformName(platform))) continue
    const message = `service ${key}: its image is for ${platformName(platform)}, and its nodes have ${offered.join(", ")}`
    const hint = built
      ? "remove the key platform, or unset DOCKER_DEFAULT_PLATFORM"
      : "no registry has answered for it. Push it, or add the key build"
    refusals.push(refusalAt(loaded, ["services", key, "platform"], message, hint))
  }
  return { builder, platforms, unpublished, copies, kept: new Map() }
}

/** How long a local engine may take to respond. One that takes longer is starting or hangs. */
const probe_ms = 5_000

async function chooseBuilder(
  caller: Deployer,
  buildOn: string,
  platforms: ReadonlyArray<Platform>,
): Promise<Builder | undefined> {
  // A simulated cluster runs only the images that it has built itself.
  if (buildOn === "manager" || (buildOn === "" && (await isSimulated(caller)))) return undefined
  // These variables describe how to reach the manager, not the builder.
  const env = { ...caller.env, DOCKER_HOST: "", DOCKER_CONTEXT: "", DOCKER_TLS: "", DOCKER_TLS_VERIFY: "" }
  if (buildOn !== "") {
    const own = buildOn.startsWith("tcp://") ? caller.env : env
    const named = connect(namedEndpoint(buildOn, own), { ...own, DOCKER_CONTEXT: buildOn.includes(":") ? "" : buildOn })
    await api.getInfo(named.engine)
    return named
  }

  for (const host of localEngines(caller.env, [caller.host, ...(caller.others ?? [])])) {
    const local = connect({ host, tls: undefined }, env)
    const info = await ifAnswered(api.getInfo(local.engine, { signal: AbortSignal.timeout(probe_ms) }))
    if (info === undefined) continue
    const fits = ({ Architecture = "" }: typeof info): boolean =>
      platforms.every((platform) => architecture(platform) === architecture({ Architecture }))
    // If neither the local engine nor the manager has the platform, the local one is more likely to emulate it.
    return fits(info) || !fits(await api.getInfo(caller.engine)) ? local : undefined
  }
  return undefined
}

function connect({ host, tls }: Endpoint, env: Env): Builder {
  return { host, tls, env, engine: httpEngine(host, "drydock", tls) }
}

/** An image that the builder has, and that nodes could not pull. `reason` is why its registry did not answer. */
async function findUnpublished(
  caller: Deployer,
  builder: Engine,
  key: string,
  facts: Facts,
): Promise<{ readonly image: api.InspectedImage; readonly reason?: string } | undefined> {
  const { image = "", pull_policy, platform } = facts.loaded.project.services.get(key) ?? {}
  const wasPulled = ({ spec, hasStarted, wasRejected }: PresentService): boolean =>
    taggedImage(spec.Labels?.[imageLabel] ?? "") === taggedImage(image) &&
    (spec.TaskTemplate.ContainerSpec?.Image?.includes("@") || (hasStarted && !wasRejected))
  const wanted = parsePlatform(platform || platformsFor(key, facts)[0] || "amd64")

  const seen: { image?: api.InspectedImage | undefined; reason?: string } = {}
  const gathered = await gatherFacts(sourceRules, {
    neverPulls: pull_policy === "never",
    wasPulled: facts.present.some(wasPulled),
    async builderHasIt() {
      seen.image = await ifAnswered(inspectForPlatform(builder, image, wanted))
      return seen.image !== undefined
    },
    async registry() {
      const lookup = await lookUpTag(caller, taggedImage(image))
      if (lookup.state === "unanswered") seen.reason = lookup.reason
      return ({ found: "offers", missing: "lacks", unanswered: "unanswered" } as const)[lookup.state]
    },
  })
  const source = decide(sourceRules, gathered)
  if (source === "pulled" || seen.image === undefined) return undefined
  return { image: seen.image, ...(source === "copied" && { reason: seen.reason ?? "" }) }
}
