import { type Change, decodeChangeSet } from "../../core/store/change.ts"
import type { ClusterStore } from "../../core/store/store.ts"
import type { TableName } from "../../core/store/tables.ts"
import type { ManagerView } from "../../nodes/protocol/status.ts"
import type { Entry } from "../../raft/index.ts"
import type { World } from "../../sim/cluster/world.ts"

/** An entry that changes several kinds of objects is about the first of these: a new service, and not the tasks that follow from it. */
const kinds: ReadonlyArray<TableName> = ["secrets", "configs", "networks", "services", "nodes", "tasks"]

function describe(change: Change, store: ClusterStore): string {
  const noun = change.table.slice(0, -1)
  if (change.op === "delete") return `${noun} removed`
  if (change.table === "nodes") return change.object.Description.Hostname
  if (change.table === "tasks") {
    const { ServiceID, Slot, Status } = change.object
    const service = store.get("services", ServiceID)?.Spec.Name.replace(/^[^_]*_/, "") ?? noun
    return `${service}${Slot ? `.${Slot}` : ""} ${Status.State}`
  }
  return "Spec" in change.object && "Name" in change.object.Spec ? `${noun} ${change.object.Spec.Name}` : noun
}

/** What an entry is about, in a word or two: "network left", "vote.1 running", "tasks". */
function textOf({ kind, data }: Entry, store: ClusterStore): string {
  if (kind === "configuration") return "members"
  if (data.length === 0) return "new term"
  const changes = decodeChangeSet(data)
  const [first, second] = kinds.flatMap((one) => changes.filter(({ table }) => table === one))
  if (first === undefined) return "settings"
  return first.table === second?.table ? first.table : describe(first, store)
}

/** So many are remembered for moments in the past. */
const texts_max = 10_000

/** What the entries of a simulated cluster's logs are about. An index and a term name the same entry in every log. */
export class EntryTexts {
  readonly #world: World
  readonly #texts = new Map<string, string>()

  constructor(world: World) {
    this.#world = world
  }

  /** A manager with the texts of its entries, as far as it still has them or they were seen before. */
  add(view: ManagerView): ManagerView {
    const { name, log = [] } = view
    const keyOf = ({ index, term }: Pick<Entry, "index" | "term">): string => `${index} ${term}`
    const { manager } = this.#world.host(name) ?? {}
    if (manager && log.some((entry) => !this.#texts.has(keyOf(entry))))
      for (const entry of manager.tail(log.length))
        if (!this.#texts.has(keyOf(entry))) this.#texts.set(keyOf(entry), textOf(entry, manager.store))
    for (const key of this.#texts.keys()) {
      if (this.#texts.size <= texts_max) break
      this.#texts.delete(key)
    }
    return { ...view, log: log.map((entry) => ({ ...entry, text: this.#texts.get(keyOf(entry)) })) }
  }
}
