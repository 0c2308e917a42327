// Checks whether a new image drops a volume that holds data, or declares one that covers data. That shows only once the
// image is built or pulled.

import { renderErrors } from "../../../compose/render.ts"
import { cleanPath } from "../../../core/go/path.ts"
import { taggedImage } from "../../../core/image-name.ts"
import { usesOf } from "../../../core/model/mounts.ts"
import type { ServiceSpec } from "../../../core/model/service.ts"
import { isShipped } from "../../../core/model/shipped-image.ts"
import { descope } from "../../../core/model/stack.ts"
import { withFormerMounts } from "../../../scheduler/data/outside.ts"
import { coveredData, mayCoverData, takenData } from "../../../scheduler/data/taken-data.ts"
import { constraintsOf, nodeMatches } from "../../../scheduler/placement/constraint.ts"
import type { ShownVolume } from "../../../scheduler/volumes/view.ts"
import * as api from "../../api/index.ts"
import { CliError, interrupted } from "../../errors.ts"
import { pullImage } from "../../registry/pull.ts"
import { Unanswered, withAnswers } from "../answers.ts"
import { imageOf } from "../convert.ts"
import type { BuiltDeployment } from "../deployment.ts"
import type { Deployer } from "../events.ts"
import { tagOf } from "../images/held-tags.ts"
import { findOnNodes } from "../images/moved-tags.ts"
import { mayHaveRun } from "../present.ts"
import { sortOutEmptyVolumes } from "./empty-volumes.ts"
import { dataQuestions } from "./questions.ts"

/** Asks before an image takes data from its service. Returns the volumes that are empty, and need no question. */
export async function checkImageVolumes(caller: Deployer, built: BuiltDeployment): Promise<ReadonlyArray<ShownVolume>> {
  const { specs, held, nodes, volumes } = built
  const deployed = [...built.deployed, ...specs.services.flatMap((spec) => withFormerMounts(spec, volumes) ?? [])]
  const reliesOnImage = (spec: ServiceSpec): boolean =>
    volumes.some(({ Origin }) => {
      if (Origin?.Kind !== "anonymous" || Origin.Service !== spec.Name) return false
      return !usesOf(spec).some(({ target }) => target === Origin.Target)
    })
  const neverRan = (built.present ?? []).filter((service) => !mayHaveRun(service)).map(({ spec }) => spec.Name)
  const facts = { volumes, unrecorded: [], nodes, neverRan }
  const earlier = ({ Name }: ServiceSpec) => deployed.filter((spec) => spec.Name === Name)
  const keepsTag = (spec: ServiceSpec): boolean =>
    earlier(spec).some((old) => imageOf(old) === imageOf(spec) || tagOf(old) === taggedImage(imageOf(spec)))
  const mayDrop = (spec: ServiceSpec): boolean =>
    built.deployed.some(({ Name }) => Name === spec.Name) && !held.has(spec.Name) && reliesOnImage(spec)
  const mayCover = (spec: ServiceSpec): boolean =>
    earlier(spec).some((old) => mayCoverData(old, spec, !keepsTag(spec), facts))
  const wanted = specs.services.filter((spec) => mayDrop(spec) || mayCover(spec))
  const present = deployed.filter(({ Name }) => wanted.some((spec) => spec.Name === Name))
  if (present.length === 0) return []

  const onNodes = await findOnNodes(caller, present.map(imageOf), nodes)
  const next = new Map<string, ReadonlyArray<string> | undefined>()
  for (const spec of wanted) {
    const [last] = earlier(spec).map((old) => onNodes.get(imageOf(old))?.Volumes)
    const isKnown = last !== undefined && keepsTag(spec) && held.has(spec.Name)
    // Skip the pull where that is safe, or each release would leave an image on a manager that never runs it.
    const keepsMounts = !mayDrop(spec) && !earlier(spec).some((old) => mayCoverData(old, spec, false, facts))
    const skipsPull = last?.length === 0 && keepsMounts && !isShipped(imageOf(spec)) && !mayRunOnManager(built, spec)
    // An image that only workers can pull probably has the volumes of the last one.
    next.set(spec.Name, isKnown || skipsPull ? last : ((await volumesOfImage(caller, built, spec)) ?? last))
  }
  const declares = {
    before: (spec: ServiceSpec, target: string) => mayInclude(onNodes.get(imageOf(spec))?.Volumes, target),
    after: (spec: ServiceSpec, target: string) => mayInclude(next.get(spec.Name), target),
  }

  const findings = takenData(present, wanted.filter(mayDrop), { ...facts, declares })
  const covered = wanted.flatMap((spec) =>
    earlier(spec).flatMap((old) => coveredData(old, spec, next.get(spec.Name) ?? [], { ...facts, declares })),
  )
  // Only lost anonymous volumes are new here. The user was asked about the other findings before the build.
  const dropped = findings.filter(({ Kind, Volume }) => Kind === "loses" && isAnonymous(built, Volume))
  const { atStake, empty } = await sortOutEmptyVolumes(caller, dropped, volumes)
  await withAnswers(caller, built.flagged, async (flagged) => {
    const questions = dataQuestions([...atStake, ...covered], { ...built, deployed, unrecorded: [], flagged })
    const [first] = questions
    if (first) throw new Unanswered(`${renderErrors(questions, "deploy")}\n\nNo service was changed.`, first)
  })
  return empty
}

const mayRunOnManager = ({ nodes }: BuiltDeployment, { TaskTemplate }: ServiceSpec): boolean =>
  nodes
    .filter(({ Spec }) => Spec.Role === "manager" && Spec.Availability === "active")
    .some((node) => nodeMatches(constraintsOf(TaskTemplate), node))

const isAnonymous = ({ volumes }: BuiltDeployment, name: string | undefined): boolean =>
  volumes.some(({ Name, Origin }) => Name === name && Origin?.Kind === "anonymous")

const mayInclude = (declared: ReadonlyArray<string> | undefined, target: string): boolean =>
  declared?.some((path) => cleanPath(`/${path}`) === target) ?? true

/** The volumes that a service's image declares. Undefined if the image is not available. */
export async function volumesOfImage(
  caller: Deployer,
  { inspected, namespace, nodes }: BuiltDeployment,
  spec: ServiceSpec,
): Promise<ReadonlyArray<string> | undefined> {
  const key = descope(namespace, spec.Name)
  const name = imageOf(spec)
  // Pull an image that is not shipped, because the engine's copy may be older than the version that the nodes will get.
  const image = isShipped(name) ? inspected.get(key) : await pullOnManager(caller, name, `image ${key}`)
  return image
    ? Object.keys(image.Config?.Volumes ?? {})
    : (await findOnNodes(caller, [name], nodes)).get(name)?.Volumes
}

async function pullOnManager(caller: Deployer, name: string, title: string): Promise<api.InspectedImage | undefined> {
  caller.emit({ type: "pull-started", title })
  try {
    await pullImage(caller, name)
    return await api.inspectImage(caller.engine, name)
  } catch (error) {
    if (error instanceof CliError && error.exitCode !== interrupted) return undefined
    throw error
  } finally {
    caller.emit({ type: "pull-ended", title })
  }
}
