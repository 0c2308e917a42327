import type { NetworkAttachment } from "../../../core/model/network.ts"
import type { ApiTask } from "../../../core/model/responses.ts"
import type { Task, TaskStatus } from "../../../core/model/task.ts"
import type { TaskSpec } from "../../../core/model/task-spec.ts"
import { type Reader, specOf, specRecordOf } from "../../../core/store/reader.ts"
import { reasonToStay } from "../../../scheduler/drains/staying.ts"
import { withShownVersion } from "./context.ts"
import { renderAttachedNetwork } from "./render-network.ts"
import { renderIteration, renderTaskSpec } from "./render-service.ts"

/** A task in the form of the Engine API, with its spec and networks included. */
export function renderTask(reader: Reader, task: Task): ApiTask {
  return {
    ID: task.ID,
    Version: withShownVersion(task).Version,
    CreatedAt: task.CreatedAt,
    UpdatedAt: task.UpdatedAt,
    Labels: task.Labels ?? {},
    Spec: renderSpec(specOf(reader, task) ?? {}),
    ServiceID: task.ServiceID,
    // Go leaves out zero, which is the first slot of a job.
    ...(task.Slot && { Slot: task.Slot }),
    ...(task.NodeID && { NodeID: task.NodeID }),
    Status: renderStatus(task.Status, task.Status.Err || reasonToStay(reader, task)),
    DesiredState: task.DesiredState,
    ...(task.NetworksAttachments?.length && {
      NetworksAttachments: task.NetworksAttachments.map((attachment) => renderAttachment(reader, attachment)),
    }),
    ...(task.GenericResources?.length && { GenericResources: task.GenericResources }),
    ...(task.JobIteration && { JobIteration: renderIteration(task.JobIteration) }),
  }
}

/** Renders a task's spec. Unlike a service's template, it does not name its runtime. */
function renderSpec({ Runtime: _, ...spec }: TaskSpec): TaskSpec {
  return renderTaskSpec(spec)
}

function renderStatus(status: TaskStatus, error: string | undefined): TaskStatus {
  const {
    ContainerStatus,
    PortStatus,
    Err,
    Failure,
    Gap,
    Prefetched,
    Volumes,
    WasStopped,
    WasKilled,
    Revived,
    NeverHealthy,
    FirstImport,
    IsUnhealthy,
    OutOfMemoryAt,
    OtherServer,
    ...rest
  } = status
  return {
    ...rest,
    ...(error && { Err: error }),
    ...(ContainerStatus && { ContainerStatus: { ContainerID: "", PID: 0, ExitCode: 0, ...ContainerStatus } }),
    PortStatus: PortStatus ?? {},
  }
}

function renderAttachment(reader: Reader, { NetworkID, Addresses }: NetworkAttachment): object {
  const network = reader.get("networks", NetworkID)
  return {
    Network: network ? renderAttachedNetwork(network) : { ID: NetworkID },
    ...(Addresses.length > 0 && { Addresses }),
  }
}

/**
 * Name of a task: service.slot.taskID. Tasks of global services and the first slot of a job have the node's ID in place
 * of the slot (swarmkit api/naming).
 */
export function taskName(reader: Reader, task: Task): string {
  const service = specRecordOf(reader, task)?.ServiceName ?? reader.get("services", task.ServiceID)?.Spec.Name ?? ""
  return `${service}.${task.Slot || (task.NodeID ?? "")}.${task.ID}`
}
