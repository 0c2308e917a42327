import type { Service } from "../../core/model/service.ts"
import { shippedImagesOf } from "../../core/model/shipped-image.ts"
import { isTerminal } from "../../core/model/task.ts"
import type { TaskSpec } from "../../core/model/task-spec.ts"
import { type Reader, specOf } from "../../core/store/reader.ts"
import { bindingOf } from "../../scheduler/volumes/binding.ts"

/**
 * Whether a node may fetch a shipped image. An image can hold secret keys, so the node must have a task that names the
 * image, or have been told to pull it ahead of an update or of a volume's move.
 */
export function needsImage(reader: Reader, nodeId: string, image: string): boolean {
  if (reader.get("nodes", nodeId) === undefined) return false
  const specs = new Set<TaskSpec | undefined>()
  const addService = (service: Service | undefined) => specs.add(service?.Spec.TaskTemplate)
  for (const task of reader.find("tasks", "node", nodeId)) {
    if (isTerminal(task.Status.State)) continue
    specs.add(specOf(reader, task))
    if (task.Prefetch) addService(reader.get("services", task.ServiceID))
  }
  for (const volume of reader.find("volumes", "state", "moving"))
    if (volume.Move?.To === nodeId) for (const { service } of bindingOf(reader, volume).owners) addService(service)
  return [...specs].some((spec) => shippedImagesOf(spec).includes(image))
}
