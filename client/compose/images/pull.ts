import { isPresent } from "../../../compose/engine/images.ts"
import { imageOf, type Selection, selectedServices } from "../../../compose/engine/project.ts"
import type { Service } from "../../../compose/spec/types.ts"
import { taggedImage } from "../../../core/image-name.ts"
import { shellWords } from "../../../core/shell-word.ts"
import { messageOf } from "../../../core/thrown.ts"
import type { Caller } from "../../caller.ts"
import { CliError } from "../../errors.ts"
import type { OpenProject } from "../open.ts"
import { readImages } from "../state.ts"
import { mountPulls, type Pull, pullImages } from "./registry.ts"

export interface PullOptions extends Selection {
  /** Overrides each service's `pull_policy`, unless it is "". */
  readonly policy: string
  readonly quiet: boolean
  readonly ignoreBuildable: boolean
  readonly ignoreFailures: boolean
}

/**
 * Pulls the images of services, and reports why it skips any. Throws CliError if a pull fails, unless `ignoreFailures`
 * is set.
 */
export async function pullServices(caller: Caller, opened: OpenProject, options: PullOptions): Promise<void> {
  const { project, progress } = opened
  const images = await readImages(caller, project)
  const canBuild = ({ image }: Pull) =>
    [...project.services.values()].some((other) => other.build && other.image === image)
  const pulls: Array<Pull> = []
  const whySkipped = (own: Pull, service: Service): string | undefined => {
    const policy = options.policy || service.pull_policy
    const first = pulls.find(({ image }) => image === own.image)
    const isKept = (policy === "missing" || policy === "if_not_present") && !taggedImage(own.image).endsWith(":latest")
    if (service.image === undefined) return " - No image to be pulled"
    if (policy === "never" || policy === "build") return ""
    if (isKept && isPresent(service, images.get(own.image))) return " - Image is already present locally"
    if (options.ignoreBuildable && canBuild(own)) return " - Image can be built"
    return first && ` - Image is already being pulled by ${first.id}`
  }
  for (const id of selectedServices(project, options)) {
    const service = project.services.get(id) ?? {}
    const own = { id, image: imageOf(project, id), platform: service.platform }
    pulls.push(...mountPulls(id, service).filter((mounted) => !images.has(mounted.image) && !canBuild(mounted)))
    const why = whySkipped(own, service)
    if (why === undefined) pulls.push(own)
    else if (!options.quiet) progress.tell({ id, text: `Skipped${why}`, end: "done" })
  }
  const failures = await pullImages(caller, opened, pulls, { quiet: options.quiet, canBuild })
  const toBuild = [...failures.keys()].filter(canBuild).map(({ id }) => id)
  if (toBuild.length > 0)
    caller.err(
      `WARNING: Some service image(s) must be built from source by running:\n    drydock compose build ${shellWords(toBuild)}\n`,
    )
  if (failures.size > 0 && !options.ignoreFailures) throw new CliError([...failures.values()].map(messageOf).join("\n"))
}
