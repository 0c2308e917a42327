import * as Result from "effect/Result"
import { cronError, parseSchedule } from "../../../core/cron.ts"
import { asksForCheck, checkLabel } from "../../../core/model/check.ts"
import { hasTriggers, type Triggers, triggersLabel, triggersOf } from "../../../core/model/labels/values/triggers.ts"
import type { ServiceSpec } from "../../../core/model/service.ts"
import { defined } from "../../decoder.ts"
import type { Service } from "../../spec/types.ts"
import { type ConvertContext, refuse } from "../context.ts"
import { managersLack, type StackTarget } from "./target.ts"

const isSame = (a: Triggers, b: Triggers): boolean => JSON.stringify(a) === JSON.stringify(b)

/** The spec of a job that only its triggers start. */
export function withTriggers(
  spec: ServiceSpec,
  name: string,
  job: Service,
  context: ConvertContext,
  target: StackTarget | undefined,
): ServiceSpec {
  const refuseAt = (path: ReadonlyArray<string | number>, message: string): undefined =>
    refuse(context, ["services", name, ...path], `job ${name}: ${message}`)

  const schedule = job.triggers?.schedule?.[0]
  const { cron = "", timezone, concurrency, missed_fires } = schedule ?? {}
  const parsed = schedule && parseSchedule(cron, timezone)
  if (parsed && Result.isFailure(parsed))
    refuseAt(["triggers", "schedule", 0, cronError(cron) ? "cron" : "timezone"], parsed.failure)
  if (asksForCheck(spec.Labels))
    refuseAt(["labels"], `no release waits for a job, so ${checkLabel} belongs on a service`)

  const triggers = defined<Triggers>({
    Manual: job.triggers?.manual ?? true,
    Cron: schedule?.cron,
    Timezone: timezone,
    Concurrency: concurrency,
    MissedFires: missed_fires,
  })
  const Labels = triggersLabel.written(spec.Labels, triggers)
  // Unchanged triggers are not checked again, so that an older manager does not block the deploys of jobs that were
  // accepted before.
  const deployed = target?.deployed(spec.Name)
  const isUnchanged = deployed && hasTriggers(deployed) && isSame(triggersOf(deployed), triggersOf({ Labels }))
  const lack = isUnchanged ? undefined : managersLack(target, "jobs")
  if (lack !== undefined) refuseAt(["triggers"], `the cluster would never run it, because ${lack}`)

  const { TaskTemplate } = spec
  return {
    ...spec,
    Labels,
    Mode: { ReplicatedJob: { MaxConcurrent: 0, TotalCompletions: 0 } },
    TaskTemplate: {
      ...TaskTemplate,
      // The health check is turned off, because a failing one would get the job killed, which docker compose never
      // does.
      ContainerSpec: { ...TaskTemplate.ContainerSpec, Healthcheck: { Test: ["NONE"] } },
      RestartPolicy: { Condition: "none" },
    },
  }
}
