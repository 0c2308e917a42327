import { isUp, type SimulatedContainer } from "../machine/engine/container.ts"
import type { EngineFault } from "../machine/engine/fault.ts"

/** How many times as long everything takes on a slow disk. */
const slowFactor = 20

/** What happens to a container. */
const inContainer: Readonly<Record<string, (containerId: string) => EngineFault>> = {
  oom: (containerId) => ({ kind: "out-of-memory", containerId }),
  exit: (containerId) => ({ kind: "exit", containerId, exitCode: 1 }),
  unhealthy: (containerId) => ({ kind: "health", containerId, health: "unhealthy" }),
}

/** What happens to a whole engine, and what ends it. */
const ofEngine: Readonly<Record<string, ReadonlyArray<EngineFault>>> = {
  "slow-disk": [{ kind: "slow", factor: slowFactor }],
  "registry-down": [{ kind: "registry", reachable: false }],
  "engine-down": [{ kind: "down" }],
  recover: [{ kind: "up" }, { kind: "slow", factor: 1 }, { kind: "registry", reachable: true }],
}

/**
 * The faults that a word stands for, in all containers that run, or in one (by name, ID or the beginning of that) or a service's. A text: why there
 * are none.
 */
export function faultsOf(
  containers: ReadonlyArray<SimulatedContainer>,
  word: string,
  container?: string,
): ReadonlyArray<EngineFault> | string {
  const ofAll = Object.hasOwn(ofEngine, word) ? ofEngine[word] : undefined
  if (ofAll) return container === undefined ? ofAll : `${word} concerns a whole machine, not a container`
  const make = Object.hasOwn(inContainer, word) ? inContainer[word] : undefined
  if (make === undefined)
    return `unknown fault ${JSON.stringify(word)}: must be one of ${[...Object.keys(inContainer), ...Object.keys(ofEngine)].join(", ")}`
  const running = containers.filter(({ State }) => isUp(State))
  const chosen = running.filter(
    ({ Id, Name, Request }) =>
      container === undefined ||
      [Name, Request.labels["com.docker.swarm.service.name"]].includes(container) ||
      Id.startsWith(container),
  )
  if (chosen.length === 0)
    return container === undefined ? "no container runs there" : `no container ${container} runs there`
  return chosen.map(({ Id }) => make(Id))
}
