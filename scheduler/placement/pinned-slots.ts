import { slotLabelPrefix } from "../../core/model/migration-labels.ts"
import type { Node } from "../../core/model/node.ts"
import type { Task } from "../../core/model/task.ts"
import type { Reader } from "../../core/store/reader.ts"

export interface Pin {
  /** Undefined if no node has the label. */
  readonly node: Node | undefined
  /** With its value. */
  readonly label: string
}

/** The replicas that node labels tie to their nodes. Their data has one name on all hosts, so it cannot have a home. */
export class PinnedSlots {
  /** The nodes with such labels. As a rule there are none. */
  readonly #nodes = new Map<string, Node>()

  note(id: string, node: Node | undefined): void {
    if (node && Object.keys(node.Spec.Labels ?? {}).some((key) => key.startsWith(slotLabelPrefix)))
      this.#nodes.set(id, node)
    else this.#nodes.delete(id)
  }

  pinOf(reader: Reader, { ServiceID, Slot }: Task): Pin | undefined {
    if (this.#nodes.size === 0 || Slot === undefined) return undefined
    // The labels outlive their service, and the next one of that name may have no data.
    const spec = reader.get("services", ServiceID)?.Spec
    if (!spec?.TaskTemplate.ContainerSpec?.Mounts?.length) return undefined

    const key = slotLabelPrefix + spec.Name
    let lost: Pin | undefined
    for (const node of this.#nodes.values()) {
      const value = node.Spec.Labels?.[key] ?? ""
      const [slot, count = 0] = value.split("/").map(Number)
      if (slot === Slot) return { node, label: `${key}=${value}` }
      if (Slot <= count) lost = { node: undefined, label: `${key}=${Slot}/${count}` }
    }
    return lost
  }
}
