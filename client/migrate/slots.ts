import { mountsOf } from "../../core/model/mounts.ts"
import { isTerminal, isToRun } from "../../core/model/task-state.ts"
import { isNamedData } from "../../scheduler/data/holdings.ts"
import type { Service, Task } from "../types.ts"
import { hostnameOf, type Inventory } from "./inventory.ts"
import { eligibleNodes, isOnFileServer } from "./specs.ts"

/** Matches a template that uses the slot. A task's name contains its slot. */
const slotTemplate = /\.Task\.(Slot|Name)/

/** Whether a program can tell the replicas apart by their slot: through a template in the spec, a config or a secret. */
export function usesSlot({ Spec }: Service, { configs, secrets }: Inventory): boolean {
  if (Spec.Mode?.Replicated === undefined) return false
  const { Configs = [], Secrets = [], ...container } = Spec.TaskTemplate.ContainerSpec ?? {}
  const templates = configs
    .filter(({ ID, Spec }) => Spec.Templating && Configs.some(({ ConfigID }) => ConfigID === ID))
    .map(({ Spec }) => Buffer.from(Spec.Data ?? "", "base64").toString())
  // The template of a secret cannot be read, so it may use anything.
  const hasSecretTemplate = secrets.some(
    ({ ID, Spec }) => Spec.Templating && Secrets.some(({ SecretID }) => SecretID === ID),
  )
  return hasSecretTemplate || [JSON.stringify(container), ...templates].some((text) => slotTemplate.test(text))
}

/** The volumes and paths whose contents differ from host to host. A read-only path counts if its name depends on the slot. */
export const localSources = ({ Spec }: Service): ReadonlyArray<string> =>
  mountsOf(Spec)
    .filter((mount) => (isNamedData(mount) || slotTemplate.test(mount.Source ?? "")) && !isOnFileServer(mount))
    .map(({ Source = "" }) => Source)

/** The tasks that hold the slots of a service, in the order of the slots: they run, start, or wait for a restart. */
export const currentTasks = (tasks: ReadonlyArray<Task>, serviceId: string): ReadonlyArray<Task> =>
  tasks
    .filter(({ ServiceID, NodeID }) => ServiceID === serviceId && NodeID !== undefined)
    .filter(({ DesiredState, Status }) => isToRun(DesiredState) && !isTerminal(Status.State))
    .toSorted((a, b) => (a.Slot ?? 0) - (b.Slot ?? 0))

/**
 * The host of each slot, if a swarm can be made to repeat this placement. That takes at least `fewest` replicas, each
 * on a host of its own that accepts new tasks.
 */
export function slotHosts(service: Service, inventory: Inventory, fewest = 2): ReadonlyArray<string> | undefined {
  const replicas = service.Spec.Mode?.Replicated?.Replicas ?? 0
  const nodeIds = currentTasks(inventory.tasks, service.ID).map(({ NodeID }) => NodeID)
  const eligible = eligibleNodes(service, inventory.nodes)
  const isOneEach = nodeIds.length === replicas && new Set(nodeIds).size === replicas
  if (replicas < fewest || !isOneEach || !nodeIds.every((id) => eligible.some(({ ID }) => ID === id))) return undefined
  return nodeIds.map((id) => hostnameOf(inventory.nodes, id))
}
