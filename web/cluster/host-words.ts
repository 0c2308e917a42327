import type { HostView } from "../simulation/scene.ts"

export interface Choice {
  readonly chosen: string | undefined
  readonly onChoose: (name: string) => void
}

/** Of a host that is no manager. */
export const roleOf = ({ kind, isDown, isIsolated }: HostView): string =>
  isDown ? "down" : isIsolated ? "cut off" : kind === "outside" ? "in no swarm" : "worker"

export const runningOn = ({ tasks }: HostView): number => tasks.filter(({ state }) => state === "running").length

export function describeTasks(host: HostView): string {
  const { tasks, availability } = host
  const told =
    tasks.length === 0
      ? ["no tasks"]
      : tasks.length > 5
        ? [`${runningOn(host)} of ${tasks.length} tasks running`]
        : tasks.map(({ name, state }) => `${name} ${state}`)
  return [...(availability === "active" ? [] : [availability]), ...told].join(", ")
}

/** In words, for those who do not see it. */
export const describeHost = (host: HostView): string =>
  [host.name, roleOf(host), describeTasks(host), ...(host.stored ?? [])].join(", ")
