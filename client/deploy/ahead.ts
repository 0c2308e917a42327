// For commands on a deployed project whose checkout is ahead of the cluster: what differs, and the checkout's image.

import * as Result from "effect/Result"
import { imageOf as imageInFile, mapServices } from "../../compose/engine/project.ts"
import type { ComposeError } from "../../compose/errors.ts"
import { renderErrors } from "../../compose/render.ts"
import { taggedImage } from "../../core/image-name.ts"
import { isKnownDatabase } from "../../core/model/data/databases.ts"
import { describeCheckout } from "../../core/model/in-place.ts"
import { imageNameLabel } from "../../core/model/labels/project-labels.ts"
import { referencesOf } from "../../core/model/reference-ids.ts"
import type { ServiceSpec } from "../../core/model/service.ts"
import { isShipped } from "../../core/model/shipped-image.ts"
import { descope } from "../../core/model/stack.ts"
import { readFileSync, realpathSync } from "../../core/platform/files.ts"
import { versionOfLabel } from "../../nodes/protocol/release.ts"
import * as api from "../api/index.ts"
import { CliError } from "../errors.ts"
import { withImage, withImageOf } from "../registry/distribution.ts"
import { registryAuth } from "../registry/registry-auth.ts"
import { hasData } from "../release/compare-secrets.ts"
import { Deadline, timeout_ms_default } from "../release/deadline.ts"
import { lookUpBriefly } from "../release/images.ts"
import { stackFilter } from "../release/namespace.ts"
import { linesOf } from "../tasks/output.ts"
import { volumesIfKnown } from "../volumes.ts"
import { withProjectPaths } from "./absolute-paths.ts"
import { kindOf } from "./checkout.ts"
import { imageOf, onPlatform } from "./convert.ts"
import type { Deployer } from "./events.ts"
import { BuildFailure } from "./images/build.ts"
import { tagOf } from "./images/held-tags.ts"
import { shipImages } from "./images/shipments.ts"
import { planImages } from "./images/sources.ts"
import { withPathsInPlace } from "./in-place/mounts.ts"
import type { DeployableProject } from "./load.ts"
import { rememberedPaths } from "./path-labels.ts"
import { pathName } from "./paths.ts"
import { isDeployed, planPaths } from "./plan-paths.ts"
import { presentServices } from "./prepare.ts"
import { umasksOf } from "./umask.ts"

/** How the checkout differs from a deployed service. */
export interface Difference {
  readonly key: string
  readonly image: { readonly deployed: string; readonly named: string } | undefined
  /** The mounted paths, and the files of secrets and configs, whose content differs from what is deployed. */
  readonly files: ReadonlyArray<string>
  /** Data folders that have local files, such as a restored backup. The service has a volume in their place. */
  readonly unseen: ReadonlyArray<{ readonly name: string; readonly volume: string }>
}

/** Compares each of these services with the checkout. It builds and uploads nothing, and asks no registry. */
export async function compareWithCheckout(
  caller: Deployer,
  given: DeployableProject,
  specs: ReadonlyArray<ServiceSpec>,
): Promise<ReadonlyArray<Difference>> {
  const stack = given.project.name
  const present = await presentServices(caller, stack)
  const deployed = present.map(({ spec }) => spec)
  const volumes = (await volumesIfKnown(caller))?.Volumes ?? []
  const volumeNames = volumes.map(({ Name }) => Name)
  const { Checkout } = await api.listReleases(caller.engine, stack)
  if (Checkout && Checkout.Folder !== realpathSync(given.directory))
    throw new CliError(`the project runs in place, in ${describeCheckout(Checkout)}`)
  const loaded = Checkout ? withPathsInPlace(given, Checkout) : withProjectPaths(given, present, volumeNames)
  const selected = specs.map(({ Name }) => descope(stack, Name))
  const umasks = umasksOf(loaded.directory, deployed)
  const facts = { loaded, selected, deployed, volumes, umasks, nodes: [], flagged: new Map(), lastAnswers: {} }
  const { paths, contents } = await planPaths(caller, facts, [])

  const differences: Array<Difference> = []
  for (const spec of specs) {
    const key = descope(stack, spec.Name)
    const remembered = rememberedPaths(loaded, [spec])
    const own = loaded.binds.filter(({ service, isOfProject }) => service === key && isOfProject)
    const files = [...(await editedData(caller, loaded, spec))]
    for (const name of new Set(own.map(({ source }) => pathName(loaded.directory, source)))) {
      const earlier = remembered.get(name)
      // A data folder never counts as changed, because no deploy copies its local files.
      const staysVolume = earlier && paths.some((path) => path.name === name && path.treatment !== "ship")
      if (!staysVolume && !(await isDeployed(caller, stack, { name, earlier }, contents))) files.push(name)
    }
    const unseen = paths.flatMap(({ name, kind, treatment }) => {
      const volume = remembered.get(name)?.volume
      return volume && kind === "folder" && treatment !== "ship" ? { name, volume } : []
    })
    differences.push({ key, files, unseen, image: otherImage(spec, taggedImage(imageInFile(loaded.project, key))) })
  }
  return differences
}

function otherImage(spec: ServiceSpec, named: string): Difference["image"] {
  const pulled = named.includes("@") ? imageOf(spec) : tagOf(spec)
  const deployed = isShipped(pulled) ? spec.Labels?.[imageNameLabel] : pulled
  return deployed === undefined || deployed === named ? undefined : { deployed, named }
}

/**
 * The files of a service's secrets and configs that differ from the deployed ones. Under docker compose, they are
 * mounted too.
 */
async function editedData(
  caller: Deployer,
  { project, directory }: DeployableProject,
  spec: ServiceSpec,
): Promise<ReadonlyArray<string>> {
  const edited: Array<string> = []
  for (const kind of ["secret", "config"] as const) {
    const ids = referencesOf(spec).flatMap((reference) => (reference.kind === kind ? reference.id : []))
    if (ids.length === 0) continue
    for (const stored of await api.listData(caller.engine, kind, { filters: [stackFilter(project.name)] })) {
      const { Name, Labels, Data } = stored.Spec
      const declared = [...project[`${kind}s`].values()].find(({ name }) => name === (Labels?.[versionOfLabel] ?? Name))
      const file = ids.includes(stored.ID) && declared?.file
      // Whoever operates a project need not have its secrets, and a pipe may never end.
      if (!file || kindOf(file) !== "file") continue
      const content = Result.getOrUndefined(Result.try(() => readFileSync(file).toString("base64")))
      if (!content) continue
      const isSame = kind === "config" ? Data === content : await hasData(caller, stored, content)
      if (!isSame) edited.push(pathName(directory, file))
    }
  }
  return edited
}

/** The options `--build` and `--pull` of `compose run`. */
export interface ImageWish {
  readonly build: boolean
  /** A pull policy that overrides the file's, or empty. */
  readonly pull: string
}

/** A deployed spec with the checkout's image, which is built and shipped if need be. No service is changed. */
export async function withCheckoutImage(
  caller: Deployer,
  given: DeployableProject,
  spec: ServiceSpec,
  { build, pull }: ImageWish,
): Promise<ServiceSpec> {
  const key = descope(given.project.name, spec.Name)
  const policy = pull && pull !== "policy" ? pull : (given.project.services.get(key)?.pull_policy ?? "missing")
  const project = mapServices(given.project, (service) => ({ ...service, pull_policy: policy }))
  const nameOf = (service: string): string => taggedImage(imageInFile(project, service))
  const name = nameOf(key)
  const builders = [...project.services].flatMap(([other, { build }]) => (build && nameOf(other) === name ? other : []))

  // As in a deploy, a service that runs a built image is built again: the registry's image may be older than the
  // sources.
  const wasShipped = isShipped(imageOf(spec))
  const mustBuild = builders.length > 0 && (build || wasShipped || policy === "build")
  // Keep the deployed digest of an unchanged tag, so that a tag that has moved does not upgrade a database unasked.
  if (!mustBuild && !wasShipped && policy !== "always" && otherImage(spec, name) === undefined) return spec

  const lookUp = (deadline: Deadline) => lookUpBriefly(deadline, name, registryAuth(caller, name))
  const lookup = mustBuild || policy === "never" ? undefined : await Deadline.within(caller, timeout_ms_default, lookUp)
  const published = lookup?.found
  // Under an unchanged tag, a shipped image is replaced by the registry's only with the policy `always`. A database
  // also keeps its image while the registry does not answer, because an engine's copy could downgrade it.
  const isHeld = published ? policy !== "always" : lookup?.state === "unanswered" && isKnownDatabase(spec)
  if (isHeld && tagOf(spec) === name) return spec
  if (published) return withImageOf(withImage(spec, name), published)

  const shipped = await withShippedImage(caller, { ...given, project }, spec)
  if (shipped) return shipped
  if (policy === "never") throw new CliError(`No such image: ${name}`)
  caller.err(linesOf([`could not resolve the digest of ${name}: the node pulls by tag, and may have another version`]))
  return withImage(spec, name)
}

/**
 * Builds and ships a service's image, and returns the spec with it. Undefined if the project does not build the image,
 * and the builder does not have it.
 */
async function withShippedImage(
  caller: Deployer,
  loaded: DeployableProject,
  spec: ServiceSpec,
): Promise<ServiceSpec | undefined> {
  const namespace = loaded.project.name
  const key = descope(namespace, spec.Name)
  const present = await presentServices(caller, namespace)
  const deployed = present.map((service) => service.spec)
  const facts = { loaded, namespace, present, deployed, selected: [key], nodes: await api.listNodes(caller.engine) }

  const refusals: Array<ComposeError> = []
  const images = await planImages(caller, { ...facts, builds: new Map(), buildOn: "" }, refusals)
  if (refusals.length > 0) throw new CliError(renderErrors(refusals, "deploy"))

  const plan = { ...facts, images, umasks: umasksOf(loaded.directory, deployed) }
  const shipped = await shipImages(caller, plan, { dryRun: false }).catch((error: unknown) => {
    // Drop the advice of a BuildFailure, because it names flags that only a deploy has.
    throw error instanceof BuildFailure ? new CliError(error.cause.message, error.exitCode) : error
  })
  const image = shipped.images.get(key)
  return image && onPlatform(withImage(spec, image.name), images.platforms.get(key))
}
