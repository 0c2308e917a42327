import type { Mount } from "../../../core/model/container-spec.ts"
import type { UpdateConfig } from "../../../core/model/service.ts"
import { type Case, seconds, serviceCase } from "../case.ts"

/** A volume in which the tasks of a service, one after the other, write down what happens to them. */
const Mounts: ReadonlyArray<Mount> = [{ Type: "volume", Source: "log-{{.Service.Name}}", Target: "/log" }]

/** Logs each event with the host's uptime. */
const script = (body: string): ReadonlyArray<string> => [
  "sh",
  "-c",
  `log() { echo $1 $(cut -d' ' -f1 /proc/uptime) >> /log/events; }; ${body}`,
]

const waits = "log start; while true; do sleep 1d & wait; done"
const events = "cut -d' ' -f1 /log/events | xargs"

/** Only lower bounds are compared: a busy host makes everything later. */
const atLeast = (from: string, to: string, span: number): string =>
  `awk '$1 == "${from}" && !a { a = $2 } $1 == "${to}" { b = $2 } END { print (a && b - a >= ${span} ? "yes" : "no") }' /log/events`

const update = (Order: NonNullable<UpdateConfig["Order"]>): UpdateConfig => ({
  Parallelism: 1,
  Delay: seconds(0.1),
  FailureAction: "pause",
  Monitor: seconds(1),
  MaxFailureRatio: 0.5,
  Order,
})

/** Signals, their timing, restarts and jobs. */
export const lifecycleCases: ReadonlyArray<Case> = [
  serviceCase("stop-first", {
    on: "worker1",
    container: { Mounts, Args: script(`trap 'log TERM; exit 0' TERM; ${waits}`), StopGracePeriod: seconds(60) },
    service: { UpdateConfig: update("stop-first"), RollbackConfig: update("start-first") },
    probesAfterUpdate: { events },
  }),
  serviceCase("start-first", {
    on: "worker1",
    container: {
      Mounts,
      Args: script(`trap 'log TERM' TERM; trap 'log USR1; exit 0' USR1; ${waits}`),
      StopSignal: "SIGUSR1",
      StopGracePeriod: seconds(60),
      // So that the new task has logged its start before it counts as running.
      Healthcheck: { Test: ["CMD", "true"], Interval: seconds(1) },
    },
    task: { Networks: [{ Target: "back" }] },
    service: { UpdateConfig: update("start-first") },
    probesAfterUpdate: {
      events,
      "the signal comes 2 s or more after the new task starts": `awk '$1 == "start" { a = $2 } $1 == "USR1" { print ($2 - a >= 2 ? "yes" : "no") }' /log/events`,
    },
  }),
  serviceCase("ignores-signal", {
    on: "worker1",
    container: { Mounts, Args: script(`trap 'log TERM' TERM; ${waits}`), StopGracePeriod: seconds(6) },
    probesAfterUpdate: { events, "it is killed only after its grace period": atLeast("TERM", "start", 3) },
  }),
  serviceCase("restarts", {
    container: { Mounts, Args: script("if [ -e /log/events ]; then log again; exec sleep 1d; fi; log fails; exit 1") },
    task: { RestartPolicy: { Condition: "on-failure", Delay: seconds(2), MaxAttempts: 3, Window: seconds(600) } },
    probes: { events, "it waits for the delay": atLeast("fails", "again", 2) },
  }),
  serviceCase("job", {
    container: { Env: ["SLOT={{.Task.Slot}}"] },
    service: { Mode: { ReplicatedJob: { MaxConcurrent: 1, TotalCompletions: 2 } } },
    probes: { slot: "echo $SLOT" },
  }),
  serviceCase("global-job", {
    container: { Env: ["SLOT={{.Task.Slot}}"] },
    service: { Mode: { GlobalJob: {} } },
    probes: { slot: "echo $SLOT" },
  }),
]
