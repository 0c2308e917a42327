import { slotLabelPrefix } from "../../core/model/migration-labels.ts"
import type { Node } from "../../core/model/node.ts"
import type { Task } from "../../core/model/task.ts"
import type { Reader } from "../../core/store/reader.ts"

export interface Pin {
  readonly node: Node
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
    if (this.#nodes.size === 0) return undefined
    const label = slotLabelPrefix + reader.get("services", ServiceID)?.Spec.Name
    const node = [...this.#nodes.values()].find(({ Spec }) => Spec.Labels?.[label] === String(Slot))
    return node && { node, label }
  }
}
