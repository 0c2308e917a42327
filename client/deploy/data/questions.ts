// Asks before a deploy takes a volume away from a service, as a forgotten -f or an unset variable can cause.

import { InvariantViolation } from "../../../core/errors.ts"
import { cleanPath } from "../../../core/go/path.ts"
import { usesOf } from "../../../core/model/mounts.ts"
import type { ServiceSpec } from "../../../core/model/service.ts"
import { descope } from "../../../core/model/stack.ts"
import { resolve } from "../../../core/platform/path.ts"
import { type DataFinding, takesData } from "../../../scheduler/data/finding.ts"
import type { DataFacts } from "../../../scheduler/data/known-data.ts"
import { type DeployableProject, refusalAt } from "../load.ts"
import { type PathRefusal, undecided } from "../path-error.ts"
import { rememberedPaths } from "../path-labels.ts"
import { type Answers, pathName } from "../paths.ts"

interface Facts extends Pick<DataFacts, "volumes" | "unrecorded"> {
  readonly loaded: DeployableProject
  readonly deployed: ReadonlyArray<ServiceSpec>
  readonly flagged: Answers
}

/** Turns each finding that a service would lose its data into a question, unless --path has answered it. */
export function dataQuestions(findings: ReadonlyArray<DataFinding>, facts: Facts): ReadonlyArray<PathRefusal> {
  const { loaded, deployed, volumes, unrecorded, flagged } = facts
  // --path treats every name as a path, so a volume's name is converted in the same way before it is looked up.
  const asPath = (name: string): string => pathName(loaded.directory, resolve(loaded.directory, name))
  const paths = [...rememberedPaths(loaded, deployed)]

  return findings.filter(takesData).flatMap((finding) => {
    const { Target, Volume, Stake } = finding
    if (Stake !== "data") return []
    if (Volume === undefined) throw new InvariantViolation("data is at stake, but no volume has it", finding)

    const service = descope(loaded.project.name, finding.Service)
    const origin = volumes.find(({ Name }) => Name === Volume)?.Origin
    const shared = origin?.Kind === "path" ? origin.Path : Volume
    const [path] = paths.find(([, { volume }]) => volume === shared) ?? []
    const name = path ?? Volume
    // An interactive answer is stored under the name that the question used.
    if (flagged.get(asPath(name)) === "detach" || flagged.get(name) === "detach") return []

    // Ask nothing if the mount is now the same path of the project, or one for which the user has given an answer.
    const binds = loaded.binds.filter((bind) => bind.service === service && bind.isOfProject)
    const successor = binds.find(({ mount }) => cleanPath(mount.target ?? "") === Target)?.source
    if (successor && (asPath(successor) === asPath(name) || flagged.has(asPath(successor)))) return []

    const replacement =
      finding.Kind === "swaps" ? `, and get ${successor ? asPath(successor) : finding.With} there` : ""
    const isUnrecorded = unrecorded.some(({ Name }) => Name === Volume)
    const unchanged = finding.Kind === "swaps" ? "without the new mount" : "with the old mount"
    const isJob = loaded.project.services.get(service)?.triggers !== undefined
    const isDropped = finding.Kind === "loses" && origin?.Kind === "anonymous" && !isJob
    const isInnerFolder =
      origin?.Kind !== "anonymous" &&
      !isUnrecorded &&
      !deployed.some((spec) => spec.Name === finding.Service && usesOf(spec).some(({ target }) => target === Target))
    const remount = isInnerFolder ? `mount that folder of ${name} there too` : howToMount(name, path !== undefined)
    const mount = isDropped ? `add ${Target} to its volumes` : remount
    const advice = isUnrecorded ? `first deploy once ${unchanged}` : mount
    const loss = `${service} would lose its data in ${Target}${replacement}. To keep it, ${advice}`
    const { message, hint, question } = undecided(name, loss, ["detach"])
    return { ...refusalAt(loaded, ["services", service, "volumes"], message, hint), question }
  })
}

const howToMount = (name: string, isOfProject: boolean): string =>
  isOfProject || name.startsWith("/") ? `mount ${name} there again` : `mount a volume with 'name: ${name}' there`
