import { textOf } from "../../core/files/bytes.ts"
import { familiarName, repositoryOf } from "../../core/image-name.ts"
import { withoutSecrets } from "../../nodes/agent/failure.ts"
import { baseOf, isUp, type SimulatedContainer } from "../docker/engine/containers/container.ts"
import { gapOfCheck, isNotice } from "../docker/engine/containers/gaps.ts"
import { isHostFolder } from "../docker/engine/containers/policy.ts"
import { serverCommand } from "../docker/engine/containers/program.ts"
import type { SimulatedEngine } from "../docker/engine/simulated-engine.ts"
import { originOf } from "../docker/images/table.ts"
import type { World } from "./world.ts"

/** A part of a service that the simulation cannot judge, and assumes to work. */
export interface Placeholder {
  readonly service: string
  readonly reason: string
}

export const describePlaceholder = ({ service, reason }: Placeholder): string =>
  `The simulation assumes that ${service} works: ${reason}`

const testPage = "answers every request with a test page"

/** A stock web server shows a test page on a real engine too. */
export const isTestPage = ({ reason }: Placeholder): boolean => reason.endsWith(testPage)

/** Whether it replaces the task's own program, and so never exits. */
export const standsForProgram = ({ reason }: Placeholder): boolean =>
  /^the program of |runs until it is stopped$/.test(reason)

export const serviceNameOf = ({ Request }: SimulatedContainer): string =>
  Request.labels["com.docker.swarm.service.name"] ?? ""

/** The containers of tasks that run, and of jobs that have completed. Replicas with the same image count once. */
export function* sampleTasks(world: World): Generator<readonly [SimulatedEngine, SimulatedContainer]> {
  const seen = new Set<string>()
  const store = world.bestStore()
  for (const { engine } of world.hosts) {
    for (const container of engine.containers()) {
      const key = serviceNameOf(container) + container.ImageID
      if (seen.has(key)) continue
      const task = store?.get("tasks", container.Request.labels["com.docker.swarm.task.id"] ?? "")
      const isCurrent = isUp(container.State)
        ? task && task.DesiredState !== "shutdown"
        : task?.JobIteration && task.Status.State === "complete"
      if (!isCurrent) continue
      seen.add(key)
      yield [engine, container]
    }
  }
}

/** The placeholders in the tasks that are wanted, each once. */
export function placeholdersOf(
  world: World,
  isWanted: (container: SimulatedContainer) => boolean,
): ReadonlyArray<Placeholder> {
  const found = new Map<string, Placeholder>()
  for (const [engine, container] of sampleTasks(world)) {
    if (!isWanted(container)) continue
    const service = serviceNameOf(container)
    for (const reason of reasonsOf(engine, container)) found.set(`${service} ${reason}`, { service, reason })
  }
  return [...found.keys()].sort().flatMap((key) => found.get(key) ?? [])
}

/** Servers that answer without a process. Asking the userland would load it, which most tests never need. */
const builtIn =
  /^(redis|valkey\/valkey|postgres|mysql|mariadb|mongo|memcached|registry|dockersamples\/examplevotingapp_\w+)$/

/** What can keep a real server from starting, but means little to the simulated one. */
function uncheckedOptions(container: SimulatedContainer): ReadonlyArray<string> {
  const server = originOf(baseOf(container))
  const isDatabase = /^(postgres|mysql|mariadb|mongo)$/.test(server)
  const runsServer = container.Argv.length === 0 && (isDatabase || /^(redis|nginx|httpd)$/.test(server))
  if (!runsServer) return []

  const { ReadOnly, User, CapabilityDrop, Configs = [], Mounts = [] } = container.Request.spec.ContainerSpec ?? {}
  const files = [...Configs.map(({ File }) => File?.Name ?? ""), ...Mounts.map(({ Target }) => Target ?? "")]
  return [
    ...(ReadOnly ? ["read_only"] : []),
    ...(User ? ["this user"] : []),
    ...(CapabilityDrop?.length ? ["cap_drop"] : []),
    ...(isDatabase ? files.filter((path) => /\.(conf|cnf)$|\/conf\.d\/?$/.test(path)) : []),
  ]
}

function* reasonsOf(engine: SimulatedEngine, container: SimulatedContainer): Generator<string> {
  const { Id, Argv, Request } = container
  const folders = Request.spec.ContainerSpec?.Mounts?.filter(isHostFolder) ?? []
  for (const { Source } of folders) yield `${Source} is assumed to exist on the host, and its contents are unknown`

  const image = baseOf(container)
  const isIdle = Argv.length === 0 && !serverCommand(container)
  if (isIdle && !builtIn.test(originOf(image))) {
    const name = familiarName(image.replace(/@.*/, ""))
    const isWebServer = /^(nginx|httpd)$/.test(repositoryOf(image))
    yield isWebServer ? `${name} ${testPage}` : `the program of ${name} is not simulated`
  }

  const unchecked = uncheckedOptions(container).join(", ")
  if (unchecked) yield `whether ${originOf(image)} starts with ${unchecked} is not simulated`

  // During its start period, a task can fail its checks for longer than a deploy waits.
  const check = engine.healthLog(Id).at(-1)
  const gap = check?.ExitCode ? gapOfCheck(check.Output) : undefined
  if (gap) yield `the simulation cannot judge its health check: ${withoutSecrets(gap, Request)}`

  // Programs report what they skip. A database goes on after an error only if the SQL may be valid on a real server.
  const output = [...engine.logs(Id, {}).map(({ data }) => textOf(data)), check?.Output ?? ""]
  for (const line of output.flatMap((text) => text.split("\n")))
    if (line !== gap && (isNotice(line) || line.includes(".sql: ERROR"))) yield withoutSecrets(line, Request)
}
