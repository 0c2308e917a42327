// Builds a project's images, and uploads them and its files to the managers.

import { imageOf } from "../../../compose/engine/project.ts"
import { taggedImage } from "../../../core/image-name.ts"
import { pathKey } from "../../../core/model/data/project-files.ts"
import { isShipped, unbuiltImage } from "../../../core/model/shipped-image.ts"
import { scope } from "../../../core/model/stack.ts"
import { reporting } from "../../../core/unexpected.ts"
import * as api from "../../api/index.ts"
import { overlay } from "../../caller.ts"
import { CliError, ifAnswered, interrupted } from "../../errors.ts"
import { interruptible } from "../../interruptible.ts"
import { Deadline } from "../../release/deadline.ts"
import { stackFilter } from "../../release/namespace.ts"
import { allowHeapToGrow } from "../../shipping/heap.ts"
import { importImage } from "../../shipping/import.ts"
import { hasContainerdStore } from "../../shipping/new-layers.ts"
import { removeOldBuilds } from "../../shipping/old-builds.ts"
import { BaseIndexes } from "../../shipping/patches/bases.ts"
import { type LinkMeter, linkMeter } from "../../shipping/patches/link.ts"
import { inspectForPlatform } from "../../shipping/platform.ts"
import { repositoryFor, type ShipOptions, type Shipped, shipFiles, shipImage } from "../../shipping/ship.ts"
import type { Shipments } from "../adapt.ts"
import type { BuiltDeployment, Deployment, ImagePlan } from "../deployment.ts"
import type { Deployer } from "../events.ts"
import { shippedFiles, specsOf } from "../prepare.ts"
import { type BuildFailure, build, titleOf } from "./build.ts"
import type { LateUploads } from "./late-uploads.ts"
import { platformName } from "./platforms.ts"

interface Options {
  readonly dryRun: boolean
  readonly timeout_ms: number
  /** Takes the large uploads of images. Without it, each is waited for. */
  readonly late?: LateUploads | undefined
}

/**
 * Makes SIGTERM interrupt the caller. A cancelled CI job must remove its temporary tags too, or they would keep their
 * images from being pruned.
 */
export function interruptedByTermination(caller: Deployer): Deployer {
  const { signals } = caller
  if (signals === undefined) return caller
  const onInterrupt: Deployer["onInterrupt"] = (act) => {
    const listeners = [caller.onInterrupt(act), signals.on(["SIGTERM"], act)]
    return () => {
      for (const forget of listeners) forget()
    }
  }
  return overlay(caller, { onInterrupt })
}

export async function buildAndShip(
  given: Deployer,
  deployment: Deployment,
  options: Options,
): Promise<BuiltDeployment> {
  const caller = interruptedByTermination(given)
  const { contents, paths, namespace } = deployment
  const { images, inspected, failure } = await shipImages(given, deployment, options)
  const shipped = { images, files: new Map(deployment.seeds) }
  const upload = uploader(caller, namespace, { dryRun: options.dryRun }, linkMeter(caller.engine))
  for (const path of paths) {
    const { tar } = contents.get(path.name) ?? {}
    if (tar === undefined) continue
    const { image } = await upload(path.name, `files-${pathKey(path.name)}`, (how) => shipFiles(tar, how))
    caller.emit({ type: "path-shipped", title: path.name })
    shipped.files.set(path.name, shippedFiles(path, image))
  }

  // Read the services again, because somebody may have scaled one during the build.
  const services = await Deadline.within(caller, options.timeout_ms, ({ caller: { engine } }) =>
    api.listServices(engine, { filters: [stackFilter(namespace)] }),
  )
  const current = { ...deployment, deployed: services.map(({ Spec }) => Spec) }
  return { ...current, shipped, inspected, failure, specs: specsOf(current, shipped) }
}

export async function shipImages(
  given: Deployer,
  deployment: ImagePlan,
  options: Pick<Options, "dryRun" | "late">,
): Promise<Pick<BuiltDeployment, "inspected" | "failure"> & Pick<Shipments, "images">> {
  const caller = interruptedByTermination(given)
  const { loaded, images, namespace } = deployment
  const builder = overlay(caller, images.builder ?? {})
  const nameOf = (key: string): string => taggedImage(imageOf(loaded.project, key))
  // A service may name the image that another one builds.
  const needed = deployment.selected.map(nameOf)
  const built = [...loaded.project.services].flatMap(([key, { build }]) =>
    build && needed.includes(nameOf(key)) ? key : [],
  )
  // Give each build a unique tag, because another deploy may build under the same names at the same time.
  const ownTags = new Map(built.map((key) => [nameOf(key), `drydock-build:${crypto.randomUUID()}`]))
  // Only on Linux is a local socket's engine on this machine. On other systems, it is in a virtual machine.
  const isLocal = process.platform === "linux" && images.builder?.host.startsWith("unix://") === true
  if (images.builder) allowHeapToGrow()
  const link = linkMeter(caller.engine)
  const upload = uploader(caller, namespace, options, link)
  const shipped = new Map<string, { name: string; hasHealthCheck: boolean }>()
  const inspected = new Map<string, api.InspectedImage>()
  const uploads: Array<{ readonly id: string; readonly name: string; readonly sent: Shipped }> = []
  const results = new Map<string, ReadonlySet<Shipped>>()
  const indexes = new BaseIndexes(caller.engine)
  // Patches are used only with a separate builder, never for images that the manager builds.
  const patchable = images.builder ? built.flatMap((key) => deployedRepository(deployment, key) ?? []) : []
  async function removeTags(): Promise<void> {
    for (const tag of ownTags.values()) await ifAnswered(api.removeImage(builder.engine, tag))
  }
  let failure: BuildFailure | undefined
  try {
    if (built.length > 0) {
      const isToShip = await hasContainerdStore(builder.engine)
      const building = build(builder, deployment, built, (key) => ownTags.get(nameOf(key)), isToShip)
      const repositories = [...new Set(patchable)].map((name) => repositoryFor(namespace, name))
      failure = await indexes.during(building, repositories, link.isFast)
    }
    if (failure && !options.dryRun) throw failure

    for (const key of deployedFirst(deployment)) {
      const fixed = failure && ownTags.has(nameOf(key)) ? unbuiltImage : images.kept.get(key)
      if (fixed) {
        shipped.set(key, { name: fixed, hasHealthCheck: startsFirst(deployment, key) })
        continue
      }

      const platform = images.platforms.get(key)
      const reference = ownTags.get(nameOf(key)) ?? nameOf(key)
      const asked = inspectForPlatform(builder.engine, reference, platform)
      const image = await (platform ? asked : ifAnswered(asked))
      if (image) inspected.set(key, image)
      if (!image || !platform) continue
      // Check the platform here, because an engine loads an image of another platform without complaint.
      const actual = platformName({ OS: image.Os, Architecture: image.Architecture })
      if (actual !== platformName(platform))
        throw new CliError(
          `the image of ${key} was built for ${actual}, not ${platformName(platform)}. Choose another engine with --build-on`,
        )

      // New services with one image share the name of the first. A deployed one keeps its name, or it would restart.
      const kept = deployedRepository(deployment, key)
      const id = `${image.Id} ${actual}`
      const earlier = uploads.find((done) => done.id === id && (kept === undefined || done.name === kept))
      const name = kept ?? key
      const sent =
        earlier?.sent ??
        (await upload(titleOf(deployment, key), name, (how) =>
          images.builder
            ? shipImage(builder.engine, reference, { ...how, isLocal, usesThreads: true, platform, indexes })
            : importImage(reference, { ...how, platform }),
        ))
      if (!earlier) uploads.push({ id, name, sent })

      results.set(titleOf(deployment, key), new Set(results.get(titleOf(deployment, key))).add(sent))
      const [check = "NONE"] = image.Config?.Healthcheck?.Test ?? []
      shipped.set(key, { name: sent.image, hasHealthCheck: check !== "NONE" })
    }
  } finally {
    link.close()
    indexes.close()
    if (options.late?.exist) options.late.afterwards(removeTags)
    else await removeTags()
  }
  const unused = built.map((key) => titleOf(deployment, key)).filter((title) => !results.has(title))
  const titles = [...new Set([...unused, ...results.keys()])]
  const report = (title: string, uploads: Iterable<Shipped> = []): void =>
    caller.emit({ type: "image-shipped", title, uploads: [...uploads] })
  for (const title of titles) {
    // The line of an image that is still being uploaded is taken away, and comes back after the commit.
    report(title, options.late?.exist ? [] : results.get(title))
    if (options.late?.exist) options.late.onSuccess(() => report(title, results.get(title)))
  }

  const replaced = options.dryRun ? [] : built.flatMap((key) => shipped.get(key)?.name ?? [])
  await removeOldBuilds(builder.engine, caller.engine, replaced).catch(reporting("cannot remove old builds"))

  return { images: shipped, inspected, failure }
}

/**
 * Whether a deployed service updates with start-first. An image's health check decides the order of updates, so without
 * the image, the plan assumes that the order stays.
 */
const startsFirst = ({ deployed, namespace }: ImagePlan, key: string): boolean =>
  deployed.some(({ Name, UpdateConfig }) => Name === scope(namespace, key) && UpdateConfig?.Order === "start-first")

function deployedFirst(deployment: ImagePlan): ReadonlyArray<string> {
  const rank = (key: string): number => (deployedRepository(deployment, key) === undefined ? 1 : 0)
  return deployment.selected.toSorted().sort((a, b) => rank(a) - rank(b))
}

/**
 * The last part of the repository of the shipped image that a service has now. Undefined if it has no shipped image.
 */
function deployedRepository({ deployed, namespace }: ImagePlan, key: string): string | undefined {
  const image = deployed.find(({ Name }) => Name === scope(namespace, key))?.TaskTemplate.ContainerSpec?.Image ?? ""
  return isShipped(image) ? image.replace(/^.*\/|:.*$/g, "") : undefined
}

type Upload = (title: string, name: string, ship: (options: ShipOptions) => Promise<Shipped>) => Promise<Shipped>

function uploader(
  caller: Deployer,
  stack: string,
  { dryRun, late }: Pick<Options, "dryRun" | "late">,
  link: LinkMeter,
): Upload {
  return async (title, name, ship) => {
    let shipped: Shipped | undefined
    const onProgress: ShipOptions["onProgress"] = (progress) => {
      if (shipped === undefined || late?.isShown) caller.emit({ type: "upload-progress", title, progress })
    }
    caller.emit({ type: "upload-started", title })
    await interruptible(caller, async (interrupt) => {
      interrupt.addEventListener("abort", link.close)
      const signal = late ? AbortSignal.any([interrupt, late.signal]) : interrupt
      const how = { manager: caller.engine, stack, name, dryRun, signal, onProgress }
      shipped = await ship({ ...how, isLinkFast: link.isFast, defer: late?.add })
    }).finally(() => caller.emit({ type: "upload-ended", title }))
    if (shipped === undefined) throw new CliError("interrupted", interrupted)
    return shipped
  }
}
