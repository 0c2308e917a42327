// The one rule: what works or survives under compose does so on the cluster, but for the deliberate differences.
import { localText } from "./checkout.ts"
import { ownFolder } from "./compose-file.ts"
import { type Fact, stepOfLine } from "./probe.ts"
import { type Mount, mountKinds, type Project, serviceOf } from "./project.ts"
import { isDeploy, type Step } from "./steps.ts"

/** The facts of each running replica, by a name such as "app.1". */
export type Observation = ReadonlyMap<string, ReadonlyArray<Fact>>

/** A fact that holds under compose, and not on the cluster. */
export interface Difference extends Fact {
  readonly step: Step
  readonly replica: string
  /** What the cluster has in its place. */
  readonly instead: ReadonlyArray<string>
  /** The missing line is in a file that a node has set aside. */
  readonly isSetAside?: boolean
}

type Rule = (difference: Difference, project: Project) => boolean

export const firstWritesConflict = "First writes on two nodes can conflict"

/** The manual has the same list. Add to it only what a cluster forces. */
export const deliberateDifferences: Readonly<Record<string, Rule>> = {
  "Crashed services restart": ({ verb, step }) => verb === "stays stopped" && !isDeploy(step),

  "A release waits for health checks": ({ verb }, project) => verb === "deploys" && hasFailingCheck(project),

  "A container's files outside its mounts and volumes are disposable": ({ verb, subject }) =>
    verb === "keeps" && subject.startsWith(`${ownFolder}/`),

  "Dependency folders are renewed": ({ verb, subject }) =>
    verb === "keeps" && subject.startsWith(`${mountKinds.dependencies.target}/`),

  "Local data is not uploaded unasked": ({ verb, value }, { uploadsLocalData }) =>
    verb === "reads" && value === localText && !uploadsLocalData,

  "An absolute folder stays on its node": ({ verb, step, replica }, project) =>
    verb === "runs" && mayWait(project, step, replica),

  // The file's first written line is another replica's, of the same step. Later writes must all be there.
  [firstWritesConflict]: ({ verb, value, instead: [first], isSetAside = false }) =>
    verb === "keeps" && isSetAside && first !== undefined && stepOfLine(first) === stepOfLine(value),
}

/**
 * A service waits for the drained node that has its absolute folder, and so does one that shares data with it. They
 * are probed when the drain has ended, and must have all their data then.
 */
export function mayWait({ services }: Project, step: Step, replica: string): boolean {
  const service = services.find(({ name }) => name === serviceOf(replica))
  if (step !== "drain" || service === undefined) return false
  return services
    .filter(({ mounts }) => mounts.some(({ kind, use }) => kind === "absoluteFolder" && use !== "read-only"))
    .some((held) => held === service || held.mounts.some((a) => service.mounts.some((b) => shareData(a, b))))
}

function shareData(a: Mount, b: Mount): boolean {
  const [outer = "", inner = ""] = [a, b].map(({ kind }) => mountKinds[kind].source).sort()
  const isOwn = outer === "" || a.kind === "absoluteFolder"
  return !isOwn && `${inner}/`.startsWith(`${outer}/`)
}

export const hasFailingCheck = ({ services }: Project): boolean => services.some(({ health }) => health === "failing")

/** The name of the deliberate difference that this is, if any. */
export const deliberateReason = (difference: Difference, project: Project): string | undefined =>
  Object.entries(deliberateDifferences).find(([, applies]) => applies(difference, project))?.[0]

export function compare(step: Step, compose: Observation, cluster: Observation): ReadonlyArray<Difference> {
  return [...new Set([...compose.keys(), ...cluster.keys()])].sort().flatMap((replica): ReadonlyArray<Difference> => {
    const expected = compose.get(replica)
    const actual = cluster.get(replica)
    if (expected === undefined || actual === undefined)
      return [{ step, replica, verb: expected ? "runs" : "stays stopped", subject: "", value: "", instead: [] }]

    return expected.flatMap((fact) => {
      const alike = actual.filter(({ verb, subject }) => verb === fact.verb && subject === fact.subject)
      const instead = alike.map(({ value }) => value)
      return instead.some((value) => satisfies(value, fact)) ? [] : [{ ...fact, step, replica, instead }]
    })
  })
}

/** Compose runs a script at each `up`. The cluster must have run it, and not more often. */
const satisfies = (value: string, fact: Fact): boolean =>
  fact.verb === "counts" ? Number(value) >= 1 && Number(value) <= Number(fact.value) : value === fact.value
