import { textOf } from "../../core/files/bytes.ts"
import { familiarName, repositoryOf } from "../../core/image-name.ts"
import { withoutSecrets } from "../../nodes/agent/failure.ts"
import { baseOf, isUp, type SimulatedContainer } from "../docker/engine/containers/container.ts"
import { gapOfCheck, isNotice } from "../docker/engine/containers/gaps.ts"
import { isHostFolder } from "../docker/engine/containers/policy.ts"
import { serverCommand } from "../docker/engine/containers/program.ts"
import type { SimulatedEngine } from "../docker/engine/simulated-engine.ts"
import { originOf } from "../docker/images/table.ts"
import type { World } from "../world/world.ts"

/** A part of a service that the simulation cannot judge, and assumes to work. */
export interface Placeholder {
  readonly service: string
  readonly reason: string
}

/** A placeholder, with the details that a note about several of them lists. */
export interface FoundPlaceholder extends Placeholder {
  /**
   * What is assumed. A "program" replaces the task's own, and so never exits. A "test page" is that of a stock web
   * server, which a real engine shows too. A "gap" is a part of a program that does run.
   */
  readonly kind: "program" | "test page" | "folder" | "gap"
  /** For a program: its image. */
  readonly image?: string
  /** For a folder, whose contents are unknown: its path on the host. */
  readonly folder?: string
}

export const describePlaceholder = ({ service, reason }: Placeholder): string =>
  `The simulation assumes that ${service} works: ${reason}`

/**
 * Describes the placeholders of several services: one note for all programs that are not simulated and all host
 * folders, and one line for each gap in a program that does run.
 */
export function describePlaceholders(all: ReadonlyArray<FoundPlaceholder>): ReadonlyArray<string> {
  const programs = all.filter(({ kind }) => kind === "program")
  const others = all.filter(({ service }) => !programs.some((program) => program.service === service))
  const folders = others.filter(({ kind }) => kind === "folder")
  const list = (some: ReadonlyArray<FoundPlaceholder>): string =>
    [...new Set(some.map(({ service, image, folder }) => `${service} (${image ?? folder})`))].join(", ")
  const note = [
    ...(programs.length > 0 ? [`Placeholders run for programs that are not simulated: ${list(programs)}.`] : []),
    ...(folders.length > 0
      ? [`Host folders are assumed to exist, and their contents are unknown: ${list(folders)}.`]
      : []),
  ]
  return [
    ...(note.length > 0 ? [note.join(" ")] : []),
    ...others.filter(({ kind }) => kind !== "folder").map(describePlaceholder),
  ]
}

export const serviceNameOf = ({ Request }: SimulatedContainer): string =>
  Request.labels["com.docker.swarm.service.name"] ?? ""

/** The containers of tasks that run, and of jobs that have completed. Replicas with the same image count once. */
function* sampleTasks(world: World): Generator<readonly [SimulatedEngine, SimulatedContainer]> {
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
): ReadonlyArray<FoundPlaceholder> {
  const found = new Map<string, FoundPlaceholder>()
  for (const [engine, container] of sampleTasks(world)) {
    if (!isWanted(container)) continue
    const service = serviceNameOf(container)
    for (const one of reasonsOf(engine, container)) found.set(`${service} ${one.reason}`, { service, ...one })
  }
  return [...found.keys()].sort().flatMap((key) => found.get(key) ?? [])
}

/**
 * Matches the servers that respond without a process. Asking the userland would load it, which most tests never need.
 */
const builtIn =
  /^(redis|valkey\/valkey|postgres|mysql|mariadb|mongo|memcached|registry|dockersamples\/examplevotingapp_\w+)$/

/** A container's options that can keep a real server from starting, but mean little to the simulated one. */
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

function* reasonsOf(
  engine: SimulatedEngine,
  container: SimulatedContainer,
): Generator<Omit<FoundPlaceholder, "service">> {
  const { Id, Argv, Request } = container
  const folders = Request.spec.ContainerSpec?.Mounts?.filter(isHostFolder) ?? []
  for (const { Source: folder = "" } of folders)
    yield { kind: "folder", reason: `${folder} is assumed to exist on the host, and its contents are unknown`, folder }

  const base = baseOf(container)
  const image = familiarName(base.replace(/@.*/, ""))
  const ownProgram = { kind: "program", reason: `the program of ${image} is not simulated`, image } as const
  // A server that is given files or options gets a process, even if only its name and its port are known.
  const kernel = engine.kernel(Id)
  const isOnlyListening = kernel !== undefined && kernel.serverPorts.size > 0 && kernel.standsFor === undefined
  const isIdle = Argv.length === 0 && (!serverCommand(container) || isOnlyListening)
  if (isIdle && !builtIn.test(originOf(base)))
    yield /^(nginx|httpd)$/.test(repositoryOf(base))
      ? { kind: "test page", reason: `${image} answers every request with a test page` }
      : ownProgram

  const unchecked = uncheckedOptions(container).join(", ")
  if (unchecked) yield { kind: "gap", reason: `whether ${originOf(base)} starts with ${unchecked} is not simulated` }

  // During its start period, a task can fail its checks for longer than a deploy waits.
  const check = engine.healthLog(Id).at(-1)
  const gap = check?.ExitCode ? gapOfCheck(check.Output) : undefined
  if (gap)
    yield { kind: "gap", reason: `the simulation cannot judge its health check: ${withoutSecrets(gap, Request)}` }

  // Programs report what they skip. A database goes on after an error only if the SQL may be valid on a real server.
  const output = [...engine.logs(Id, {}).map(({ data }) => textOf(data)), check?.Output ?? ""]
  for (const line of output.flatMap((text) => text.split("\n"))) {
    if (line === gap || !(isNotice(line) || line.includes(".sql: ERROR"))) continue
    const reason = withoutSecrets(line, Request)
    if (!line.endsWith("runs until it is stopped")) yield { kind: "gap", reason }
    // The command is only arguments for an entrypoint that the simulation does not know.
    else if (Argv[0]?.startsWith("-")) yield ownProgram
    else yield { kind: "program", reason, image }
  }
}
