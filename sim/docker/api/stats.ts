import * as Effect from "effect/Effect"
import { type Instant, toRfc3339 } from "../../../core/instant.ts"
import { serviceIdLabel, taskIdLabel } from "../../../nodes/agent/container-request.ts"
import type { Gateway } from "../../../nodes/api/backend.ts"
import { containerUsage } from "../../../nodes/engine/container-usage.ts"
import type { ContainerUsage, MeasuredTasks } from "../../../nodes/protocol/usage.ts"
import { isMeasured } from "../../../nodes/protocol/usage.ts"
import { isUp, type SimulatedContainer } from "../engine/containers/container.ts"
import { usageOf } from "../engine/containers/usage.ts"
import type { LocalEngine, SimulatedGateway } from "./local-engine.ts"

/** The time between two samples, as in Docker. */
export const sampleEvery_ms = 1_000

/** A measurement of a container: its CPU time and that of its host, in nanoseconds, and its memory. */
export interface Sample {
  readonly at: Instant
  readonly cpu: number
  readonly system: number
  readonly cpus: number
  readonly memory: number
  readonly limit: number
  readonly pids: number
}

export function sampleOf(
  gateway: Gateway,
  engine: LocalEngine,
  { Id, Request, State }: SimulatedContainer,
): Sample | undefined {
  if (!isUp(State)) return undefined
  const { now: at, cpus, memoryBytes } = gateway.local()
  const { cpu_ms, memoryBytes: memory, pids } = usageOf(engine.kernel(Id), at)
  return {
    at,
    cpu: Math.round(cpu_ms * 1e6),
    system: at * 1e6 * cpus,
    cpus,
    memory,
    limit: Request.spec.Resources?.Limits?.MemoryBytes || memoryBytes,
    pids,
  }
}

/** The body of GET /containers/ID/stats. */
export function renderStats({ Id, Name }: SimulatedContainer, sample: Sample | undefined, before: Sample | undefined) {
  const cpu = (one: Sample | undefined) => ({
    cpu_usage: { total_usage: one?.cpu ?? 0, usage_in_kernelmode: 0, usage_in_usermode: one?.cpu ?? 0 },
    ...(one && { system_cpu_usage: one.system, online_cpus: one.cpus }),
    throttling_data: { periods: 0, throttled_periods: 0, throttled_time: 0 },
  })
  const time = (one: Sample | undefined): string => (one ? toRfc3339(one.at) : "0001-01-01T00:00:00Z")
  return {
    id: Id,
    name: `/${Name}`,
    read: time(sample),
    preread: time(before),
    pids_stats: sample ? { current: sample.pids } : {},
    blkio_stats: { io_service_bytes_recursive: [] },
    num_procs: 0,
    storage_stats: {},
    cpu_stats: cpu(sample),
    precpu_stats: cpu(before),
    memory_stats: sample ? { usage: sample.memory, stats: {}, limit: sample.limit } : {},
    ...(sample && { networks: { eth0: { rx_bytes: 876, rx_packets: 10, tx_bytes: 0, tx_packets: 0 } } }),
  }
}

/** Measures the running tasks of a host. */
export const measureTasks: (
  gateway: SimulatedGateway,
  wanted: MeasuredTasks,
) => Effect.Effect<ReadonlyArray<ContainerUsage>> = Effect.fnUntraced(function* (gateway, wanted) {
  const { engine } = gateway
  const tasks = () =>
    engine.containers().filter(({ Request, State }) => {
      const serviceId = Request.labels[serviceIdLabel]
      return isUp(State) && serviceId !== undefined && isMeasured(wanted, serviceId, Request.labels[taskIdLabel] ?? "")
    })
  const before = new Map(tasks().map((one) => [one.Id, sampleOf(gateway, engine, one)]))
  yield* Effect.sleep(sampleEvery_ms)
  return tasks().map((one) => containerUsage(renderStats(one, sampleOf(gateway, engine, one), before.get(one.Id))))
})
