// A new image may no longer declare a volume that holds data. That shows only once the image is built or pulled.

import * as api from "../../client/api/index.ts"
import { imageOf } from "../../client/deploy/convert.ts"
import { CliError, interrupted } from "../../client/errors.ts"
import { pullImage } from "../../client/pull.ts"
import { renderErrors } from "../../compose/render.ts"
import { cleanPath } from "../../core/go/path.ts"
import { usesOf } from "../../core/model/mounts.ts"
import type { ServiceSpec } from "../../core/model/service.ts"
import { isShipped } from "../../core/model/shipped-image.ts"
import { descope } from "../../core/model/stack.ts"
import { takenData } from "../../scheduler/data/taken-data.ts"
import type { ShownVolume } from "../../scheduler/volumes/view.ts"
import type { Cli } from "../cli.ts"
import type { LiveLines } from "../stack/live-lines.ts"
import { dataQuestions } from "./data-questions.ts"
import { sortOutEmptyVolumes } from "./empty-volumes.ts"
import { findOnNodes } from "./moved-tags.ts"
import { Unanswered, withAnswers } from "./questions.ts"
import type { BuiltDeployment } from "./shipments.ts"

/** Asks before an image takes an anonymous volume from its service. Returns those that are empty, and need no question. */
export async function checkImageVolumes(
  cli: Cli,
  built: BuiltDeployment,
  lines: LiveLines,
): Promise<ReadonlyArray<ShownVolume>> {
  const { specs, deployed, held, nodes, volumes } = built
  const reliesOnImage = (spec: ServiceSpec): boolean =>
    volumes.some(({ Origin }) => {
      if (Origin?.Kind !== "anonymous" || Origin.Service !== spec.Name) return false
      return !usesOf(spec).some(({ target }) => target === Origin.Target)
    })
  const wanted = specs.services.filter((spec) => !held.has(spec.Name) && reliesOnImage(spec))
  const present = deployed.filter(({ Name }) => wanted.some((spec) => spec.Name === Name))
  if (present.length === 0) return []

  const onNodes = await findOnNodes(cli, present.map(imageOf), nodes)
  const next = new Map<string, ReadonlyArray<string> | undefined>()
  for (const spec of wanted) next.set(spec.Name, await volumesOfImage(cli, built, spec, lines))
  const declares = {
    before: (spec: ServiceSpec, target: string) => mayInclude(onNodes.get(imageOf(spec))?.Volumes, target),
    after: (spec: ServiceSpec, target: string) => mayInclude(next.get(spec.Name), target),
  }

  const findings = takenData(present, wanted, { volumes, unrecorded: [], nodes, declares })
  // The others were asked about before the build.
  const dropped = findings.filter(({ Kind, Volume }) => Kind === "loses" && isAnonymous(built, Volume))
  const { atStake, empty } = await sortOutEmptyVolumes(cli, dropped, volumes)
  await withAnswers(cli, built.flagged, async (flagged) => {
    const questions = dataQuestions(atStake, { ...built, unrecorded: [], flagged })
    const [first] = questions
    if (first) throw new Unanswered(`${renderErrors(questions, "deploy")}\n\nNo service was changed.`, first)
  })
  return empty
}

const isAnonymous = ({ volumes }: BuiltDeployment, name: string | undefined): boolean =>
  volumes.some(({ Name, Origin }) => Name === name && Origin?.Kind === "anonymous")

const mayInclude = (declared: ReadonlyArray<string> | undefined, target: string): boolean =>
  declared?.some((path) => cleanPath(`/${path}`) === target) ?? true

/** Undefined if the image cannot be had. Then its tasks will not start either. */
async function volumesOfImage(
  cli: Cli,
  { inspected, namespace, nodes }: BuiltDeployment,
  spec: ServiceSpec,
  lines: LiveLines,
): Promise<ReadonlyArray<string> | undefined> {
  const key = descope(namespace, spec.Name)
  const name = imageOf(spec)
  // What an engine has under a tag may be older than the version that the nodes will get.
  const image = isShipped(name) ? inspected.get(key) : await pullOnManager(cli, name, `image ${key}`, lines)
  return image ? Object.keys(image.Config?.Volumes ?? {}) : (await findOnNodes(cli, [name], nodes)).get(name)?.Volumes
}

async function pullOnManager(
  cli: Cli,
  name: string,
  title: string,
  lines: LiveLines,
): Promise<api.InspectedImage | undefined> {
  lines.set(title, "looking for its volumes", "busy")
  try {
    await lines.during(pullImage(cli, name))
    return await api.inspectImage(cli.engine, name)
  } catch (error) {
    if (error instanceof CliError && error.exitCode !== interrupted) return undefined
    throw error
  } finally {
    lines.remove(title)
  }
}
