// Gathers the facts by which rules.ts lets a service keep its version of a tag, and applies the answers to the deploy.

import { imageOf as imageInFile } from "../../../compose/engine/project.ts"
import { repositoryOf, splitTag, taggedImage } from "../../../core/image-name.ts"
import { isKnownDatabase } from "../../../core/model/data/databases.ts"
import { copiedLabel } from "../../../core/model/labels/own-labels.ts"
import type { ServiceSpec } from "../../../core/model/service.ts"
import { isShipped } from "../../../core/model/shipped-image.ts"
import { descope } from "../../../core/model/stack.ts"
import { mayFindData } from "../../../scheduler/data/outside.ts"
import type { InspectedImage } from "../../api/index.ts"
import { CliError } from "../../errors.ts"
import { withImage } from "../../registry/distribution.ts"
import { credentialsFor } from "../../registry/registry-auth.ts"
import { imageOf } from "../convert.ts"
import type { Deployment, FirstVersion, PlannedDeployment } from "../deployment.ts"
import type { Deployer } from "../events.ts"
import { mayHaveRun } from "../present.ts"
import { findFirstVersion, remembered } from "./first-versions.ts"
import { type HeldTags, heldTags, pinnedTo, returningServices, serviceKeyOf, tagOf, versionOf } from "./held-tags.ts"
import { announceNewVersions, findOnNodes, lookUpTag, withoutOwnImages } from "./moved-tags.ts"
import { decide, gatherFacts, type VersionFacts, versionRules } from "./rules.ts"

/** Decides which services keep their deployed version. `pull` is the option --pull. */
export async function chooseVersions(caller: Deployer, planned: PlannedDeployment, pull: boolean): Promise<Deployment> {
  const { namespace, loaded, deployed, present = [], volumes, images, formerImages } = planned
  const keyOf = (name: string): string => descope(namespace, name)
  const wantsNew = (name: string): boolean =>
    pull || loaded.project.services.get(serviceKeyOf(keyOf(name)))?.pull_policy === "always"
  const wanted = planned.draft.services
    .map((spec) => withImage(spec, images.copies.get(keyOf(spec.Name))?.tag ?? taggedImage(imageOf(spec))))
    .filter((spec) => !isShipped(imageOf(spec)) && !imageOf(spec).includes("@"))

  const returning = [...returningServices(wanted, deployed, formerImages, volumes)]
  const firstVersions = new Map<string, FirstVersion>()
  for (const spec of wanted.filter(isKnownDatabase)) {
    const own = present.find((service) => service.spec.Name === spec.Name)
    // The deployed spec does not count if it is a first deploy with a mistyped tag, which has never opened the data.
    const running =
      own && (planned.hasWorked || mayHaveRun(own) || tagOf(own.spec) === tagOf(spec)) ? own.spec : undefined
    const former = formerImages.find(({ Service }) => Service === spec.Name && mayFindData(spec, volumes))
    const last = running ?? (former && withImage(spec, former.Image))
    if (last) await refuseBlindChange(caller, planned, spec, last)
    if (running || (last && tagOf(last) !== tagOf(spec))) continue

    const first = last ? remembered(imageOf(last)) : await findFirstVersion(caller, planned, spec)
    if (first) firstVersions.set(spec.Name, first)
    if (first?.image && !returning.some(({ Name }) => Name === spec.Name)) returning.push(withImage(spec, first.image))
  }

  // Leave out the services whose shipped image was built: they run their own sources, not a copy of the registry's
  // image.
  const built = [...planned.builds.keys()].map((key) => taggedImage(imageInFile(loaded.project, key)))
  const pulled = present.filter(({ spec }) => !isShipped(imageOf(spec)) || !built.includes(tagOf(spec)))
  const candidates = heldTags(wanted, pulled, volumes, returning)
  const databases = wanted.filter(isKnownDatabase).map(tagOf)
  const staying = new Map<string, ServiceSpec>()
  for (const [name, model] of candidates) {
    const wish = { wantsNew: wantsNew(name), isDatabase: databases.includes(tagOf(model)) }
    const facts = await versionFactsOf(caller, planned, model, images.copies.get(keyOf(name))?.image, wish)
    if (decide(versionRules, facts) === "deployed") staying.set(name, model)
  }

  const held = await withoutOwnImages(caller, { ...planned, held: staying })
  const upgraded = returning.filter(({ Name }) => !pull && !held.has(Name))
  await announceNewVersions(caller, namespace, upgraded)
  announceUnusedCopies(caller, planned, held)

  const chosen = withHeldImages(planned, held)
  const inPlan = [...firstVersions].filter(([name, { image }]) =>
    image ? held.has(name) || chosen.copied?.get(keyOf(name)) === image : !wantsNew(name),
  )
  return { ...chosen, held, firstVersions: new Map(inPlan) }
}

/**
 * Gathers the facts for `versionRules`. `model` is the spec with the deployed version. `copy` is what the builder has,
 * if the registry has not answered.
 */
function versionFactsOf(
  caller: Deployer,
  planned: PlannedDeployment,
  model: ServiceSpec,
  copy: InspectedImage | undefined,
  wish: Pick<VersionFacts, "wantsNew" | "isDatabase">,
): Promise<Partial<VersionFacts>> {
  return gatherFacts(versionRules, {
    ...wish,
    copy: kindOfCopy(copy, model),
    wasShipped: isShipped(imageOf(model)),
    isRegistrySilent: async () => (await lookUpTag(caller, tagOf(model))).state === "unanswered",
    isOwn: async () => !wish.isDatabase && !copy?.Config?.Volumes && credentialsFor(caller, tagOf(model)) !== undefined,
    isCopyNewer: async () => copy !== undefined && (await isNewer(caller, planned, copy, model)),
  })
}

function kindOfCopy(copy: InspectedImage | undefined, model: ServiceSpec): VersionFacts["copy"] {
  if (copy === undefined) return "none"
  const version = pinnedTo(tagOf(model), copy.RepoDigests)
  if (version === undefined) return "built"
  if (version === versionOf(model)) return "deployed version"
  // containerd's store gives a digest to built images too.
  return "Descriptor" in copy ? "built or pulled" : "pulled"
}

/**
 * Reports the builder's copies that are not shipped. Someone who has built or pulled an image expects the deploy to
 * ship it.
 */
function announceUnusedCopies(caller: Deployer, { namespace, images }: PlannedDeployment, held: HeldTags): void {
  for (const [name, model] of held) {
    const key = descope(namespace, name)
    const copy = images.copies.get(key)
    if (!copy || (pinnedTo(copy.tag, copy.image.RepoDigests) ?? copy.tag) === versionOf(model)) continue
    caller.err(
      `The builder's ${copy.tag} may be another version, so ${key} does not get it. To ship it, write pull_policy: never\n`,
    )
  }
}

async function isNewer(
  caller: Deployer,
  { nodes }: PlannedDeployment,
  copy: InspectedImage,
  model: ServiceSpec,
): Promise<boolean> {
  const { Created = "" } = (await findOnNodes(caller, [imageOf(model)], nodes)).get(imageOf(model)) ?? {}
  return Date.parse(copy.Created) > Date.parse(Created)
}

/**
 * Refuses a change to a looser tag while the registry does not answer. After a change from "11.4" to "11" or "latest",
 * an engine's copy of the new tag may be older than what has run.
 */
async function refuseBlindChange(
  caller: Deployer,
  planned: PlannedDeployment,
  spec: ServiceSpec,
  last: ServiceSpec,
): Promise<void> {
  const [tag, lastTag] = [tagOf(spec), tagOf(last)]
  const numbersIn = (name: string): ReadonlyArray<string> => splitTag(name)[1]?.match(/\d+(\.\d+)*/g) ?? []
  const isLooser =
    repositoryOf(tag) === repositoryOf(lastTag) &&
    numbersIn(tag).every((number, index) => `${numbersIn(lastTag)[index]}.`.startsWith(`${number}.`))
  if (tag === lastTag || !isLooser || !mayFindData(spec, planned.volumes)) return
  const lookup = await lookUpTag(caller, tag)
  if (lookup.state !== "unanswered") return

  const key = descope(planned.namespace, spec.Name)
  const copy = planned.images.copies.get(key)?.image
  if (copy && (await isNewer(caller, planned, copy, last))) return
  throw new CliError(
    `service ${key}: the registry did not answer for ${tag} (${lookup.reason}), and an engine's copy may be older than ${lastTag}. Deploy again later, name the full version in the tag, or write pull_policy: never to ship the builder's copy.\n\nNothing was built or changed.`,
  )
}

/** Applies the held versions to the plan. A service that keeps its version gets nothing from the builder. */
function withHeldImages(planned: PlannedDeployment, held: HeldTags): PlannedDeployment {
  const { images, namespace } = planned
  const [platforms, kept] = [new Map(images.platforms), new Map<string, string>()]
  const copied = new Map(
    [...images.copies].map(([key, { tag, image }]) => [key, pinnedTo(tag, image.RepoDigests) ?? tag]),
  )
  for (const [name, model] of held) {
    const key = descope(namespace, name)
    platforms.delete(key)
    if (!isShipped(imageOf(model))) continue
    const [platform] = model.TaskTemplate.Placement?.Platforms ?? []
    if (platform) platforms.set(key, platform)
    kept.set(key, imageOf(model))
    copied.set(key, model.Labels?.[copiedLabel] ?? tagOf(model))
  }

  const unpublished = images.unpublished.filter((key) => platforms.has(key) && !kept.has(key))
  return {
    ...planned,
    ...(planned.platforms && { platforms }),
    copied,
    images: { ...images, platforms, unpublished, kept },
  }
}
