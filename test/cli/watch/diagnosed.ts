import { specId } from "../../../core/model/task.ts"
import { listReader } from "../../../core/store/list-reader.ts"
import { complete } from "../../../core/work.ts"
import { diagnose } from "../../../nodes/diagnosis/diagnose.ts"
import type { HostFault } from "../../../nodes/diagnosis/facts.ts"
import type { ClusterStatus } from "../../../nodes/protocol/status.ts"

/** A status that was written by hand, with the problems that its lists show. Problems that it has already stay. */
export function diagnosed(status: Omit<ClusterStatus, "problems"> & Partial<ClusterStatus>): ClusterStatus {
  const { now, managers, nodes, services, tasks, simulation } = status
  const specs = services.map(({ ID, Version, CreatedAt, UpdatedAt, Spec, SpecVersion }) => ({
    ID: specId(ID, SpecVersion),
    Version,
    CreatedAt,
    UpdatedAt,
    ServiceID: ID,
    SpecVersion,
    ServiceName: Spec.Name,
    Spec: Spec.TaskTemplate,
  }))

  const hosts = new Map<string, HostFault>()
  const cutOff = [...(simulation?.isolated ?? []), ...(simulation?.cutFromLeader ?? [])]
  for (const { ID, Description } of nodes) {
    if (simulation?.down?.includes(Description.Hostname)) hosts.set(ID, "crashed")
    else if (cutOff.includes(Description.Hostname)) hosts.set(ID, "cut off")
  }

  const reader = listReader({ nodes, services, tasks, specs })
  const facts = { reader, now, managers, ...(simulation && { hosts }), listed: true }
  return { ...status, problems: status.problems ?? complete(diagnose(facts)) }
}
