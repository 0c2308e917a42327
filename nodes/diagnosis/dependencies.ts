import { dependenciesOf, describeHold } from "../../core/model/labels/values/dependencies.ts"
import { isStopped } from "../../core/model/lifecycle.ts"
import type { Service } from "../../core/model/service.ts"
import type { Reader } from "../../core/store/reader.ts"
import { each, type Work } from "../../core/work.ts"
import { withAllDependencies } from "../../scheduler/dependencies/needed.ts"
import { serviceNamed } from "../../scheduler/volumes/users.ts"
import type { Problem } from "../protocol/problem.ts"
import { withoutClients } from "./clients.ts"
import { about, type ClusterFacts, ofService } from "./facts.ts"
import { outagesBehind } from "./outages.ts"

/**
 * Relates problems by `depends_on`. A service that only waits is added to the problem of the service that it waits for.
 * So is one that crashes while a service that it needs is down. After a lesser problem of a dependency, the crash is
 * listed on its own.
 */
export function* withDependencies(facts: ClusterFacts, known: ReadonlyArray<Problem>): Work<ReadonlyArray<Problem>> {
  const { reader } = facts
  const problems = yield* withoutClients(facts, [...known, ...(yield* outagesBehind(reader, known))])
  const causes = new Map<string, string>()
  for (const { ID, Services } of problems.toReversed()) for (const name of Services) causes.set(name, ID)
  const byId = new Map(problems.map((problem) => [problem.ID, afterItsDependency(reader, problem, causes)]))

  yield* each(reader.all("services"), (service) => {
    const { Hold, Spec } = service
    if (Hold === undefined || isStopped(Spec)) return
    const waiting = `${Spec.Name} is ${describeHold(Hold)}`
    const [cause] = [...awaitedBy(reader, service)].flatMap((name) => byId.get(causes.get(name) ?? "") ?? [])
    const blocked = Hold.For.find(({ Problem }) => Problem !== undefined)

    if (cause) {
      byId.set(cause.ID, { ...cause, Services: [...cause.Services, Spec.Name], Evidence: [...cause.Evidence, waiting] })
    } else if (blocked) {
      const heading = about("dependency", ofService(service))
      const Advice = `deploy a working ${blocked.Service}. Or remove it from depends_on`
      byId.set(heading.ID, { ...heading, Cause: waiting, Advice })
    }
  })
  return [...byId.values()]
}

/** The names of the services that a service waits for, directly or through others. */
export function awaitedBy(reader: Reader, { Hold }: Service): ReadonlySet<string> {
  const names = new Set(Hold?.For.map(({ Service }) => Service))
  for (const name of names) for (const wait of serviceNamed(reader, name)?.Hold?.For ?? []) names.add(wait.Service)
  return names
}

/**
 * Blames a crash on a broken dependency, if there is one. While its database fails, a program's crash says nothing
 * about its release.
 */
function afterItsDependency(reader: Reader, problem: Problem, causes: ReadonlyMap<string, string>): Problem {
  const service = problem.CrashedTask === undefined ? undefined : reader.get("services", problem.Subject.ID)
  const broken = service && dependenciesOf(service.Spec).find(({ Service }) => causes.has(Service))
  if (broken === undefined) return problem
  const { Repair: _, ...rest } = problem
  return { ...rest, Kind: "dependency", Advice: `repair ${broken.Service} first, which it depends on` }
}

/**
 * The number of services that a service needs, directly or indirectly. It is larger than that of each service that it
 * depends on.
 */
export const depthOf = (reader: Reader, service: string): number => withAllDependencies(reader, [service]).size - 1
