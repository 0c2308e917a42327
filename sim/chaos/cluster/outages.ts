// A visitor requests a site in the cluster after the faults, and an operator runs `why`. Their results have to agree.

import { type Millis, millisToNanos, minutes, seconds } from "../../../core/instant.ts"
import type { ContainerSpec } from "../../../core/model/container-spec.ts"
import { dependsOnLabel } from "../../../core/model/labels/values/dependencies.ts"
import { hooksLabel } from "../../../core/model/labels/values/hooks.ts"
import type { ServiceSpec } from "../../../core/model/service.ts"
import type { Problem } from "../../../nodes/protocol/problem.ts"
import type { Cluster } from "../../cluster/cluster.ts"
import { problemsOf } from "../../cluster/problems.ts"
import type { RunUntil } from "../property/target.ts"

export const outageProperty = "outages are problems"

const name = "site"
const port = 8_900
const visit_ms = seconds(30)

/** How long an outage may go unreported: the manual's ten minutes, plus the time for an update to take effect. */
const silence_ms_max = minutes(11)
const watched_ms = minutes(12)

const container: ContainerSpec = { Image: "nginx:1.27", StopGracePeriod: millisToNanos(seconds(1)) }

const site: ServiceSpec = {
  Name: name,
  TaskTemplate: { ContainerSpec: container },
  Mode: { Replicated: { Replicas: 1 } },
  UpdateConfig: { Parallelism: 0, FailureAction: "continue" },
  EndpointSpec: { Ports: [{ Protocol: "tcp", TargetPort: 80, PublishedPort: port, PublishMode: "ingress" }] },
}

const withContainer =
  (change: ContainerSpec) =>
  (cluster: Cluster): void =>
    cluster.updateService(name, () => ({ ...site, TaskTemplate: { ContainerSpec: { ...container, ...change } } }))

const sleep = ["sleep", "9d"]

const causes = {
  "a hook hangs": withContainer({ Labels: hooksLabel.written({}, { PostStart: [{ Cmd: sleep }] }) }),
  "a health check hangs": withContainer({
    Healthcheck: { Test: ["CMD", ...sleep], Timeout: millisToNanos(minutes(600)) },
  }),
  "a migration hangs"(cluster: Cluster): void {
    const TaskTemplate = { ContainerSpec: { Image: "busybox:1", Command: sleep } }
    cluster.createService({ Name: "migration", TaskTemplate, Mode: { ReplicatedJob: {} } })
    const Labels = dependsOnLabel.written({}, [{ Service: "migration", Condition: "service_completed_successfully" }])
    // A replica that runs would go on serving while the update waits.
    cluster.scale(name, 0)
    cluster.updateService(name, () => ({ ...site, Labels, TaskTemplate: { ...site.TaskTemplate, ForceUpdate: 2 } }))
  },
  "its program crashes": withContainer({ Command: ["sh", "-c", "sleep 20; exit 3"] }),
  "no node suits": (cluster: Cluster): void =>
    cluster.updateService(name, () => ({
      ...site,
      TaskTemplate: { ...site.TaskTemplate, Placement: { Constraints: ["node.hostname==none"] } },
    })),
}

/** What people try in the middle of an outage. None of it helps, so none may restart the ten minutes. */
const attempts = {
  nothing(): void {},
  "a forced update": (cluster: Cluster): void =>
    cluster.updateService(name, (spec) => ({ ...spec, TaskTemplate: { ...spec.TaskTemplate, ForceUpdate: 1 } })),
  "another leader"(cluster: Cluster): void {
    if (cluster.world.managers.length > 1) cluster.transferLeadership()
  },
  "a reboot"(cluster: Cluster): void {
    const [task] = cluster.tasks(name).filter(({ DesiredState }) => DesiredState === "running")
    const host = cluster.world.host(task?.NodeID ?? "")
    if (host === undefined) return
    cluster.crash(host.name)
    cluster.start(host.name)
  },
}

export const outageCauses = Object.keys(causes) as ReadonlyArray<Outage["cause"]>
export const outageAttempts = Object.keys(attempts) as ReadonlyArray<Outage["attempt"]>

export interface Outage {
  readonly cause: keyof typeof causes
  readonly attempt: keyof typeof attempts
}

/**
 * Causes an outage, and returns how the reported problems disagree with what the visitor sees. Call it when the cluster
 * has settled.
 */
export function checkOutage(cluster: Cluster, { cause, attempt }: Outage, runUntil: RunUntil): string | undefined {
  const pass = (span_ms: Millis): void => void runUntil(() => false, span_ms)
  const problems = (): ReadonlyArray<Problem> => problemsOf(cluster.world, cluster.world.bestStore())
  const blame = (): string | undefined => problems().find(({ Services }) => Services.includes(name))?.Cause

  // Durations are computed from timestamps, so the hosts' clocks have to agree again.
  for (const { name: host, conditions } of cluster.world.hosts) {
    const { wallOffset } = conditions.clock()
    if (wallOffset !== 0) cluster.act({ do: "clock", host, step_ms: -wallOffset })
  }
  // What is left of the faults would hide a false alarm.
  for (const { Spec } of cluster.services()) cluster.removeService(Spec.Name)
  cluster.createService(site)
  pass(minutes(1))
  for (let waited = 0; waited < watched_ms; waited += visit_ms) {
    if (!isServed(cluster)) return "the site does not answer before its outage"
    const [alarm] = problems().filter(({ Subject }) => Subject.Kind === "service")
    if (alarm) return `the site answers, but: ${alarm.Cause}`
    pass(visit_ms)
  }

  causes[cause](cluster)
  for (let waited = visit_ms; waited <= watched_ms; waited += visit_ms) {
    pass(visit_ms)
    if (waited === minutes(6)) attempts[attempt](cluster)
    if (isServed(cluster)) return `the site still answers, although ${cause}`
    if (
      waited >= silence_ms_max &&
      !problems().some(({ Level, Services }) => Level === "failure" && Services.includes(name))
    )
      return `the site has been down for ${waited / minutes(1)} minutes (${cause}, then ${attempt}), and no failure names it`
  }

  cluster.updateService(name, () => site)
  pass(minutes(2))
  if (!isServed(cluster)) return "the site does not answer after its repair"
  return blame() && `the site answers again, but: ${blame()}`
}

function isServed(cluster: Cluster): boolean {
  try {
    return cluster.fetch(`http://${cluster.leader()}:${port}`).status === 200
  } catch {
    return false
  }
}
