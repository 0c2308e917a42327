import type { ManagerView } from "../../nodes/protocol/status.ts"

/** The log of a manager that is down is still on its disk, although no status tells of it. */
export class LastSeen {
  readonly #views = new Map<string, ManagerView>()

  complete(managers: ReadonlyArray<ManagerView>): ReadonlyArray<ManagerView> {
    return managers.map((manager) => {
      if (manager.running) this.#views.set(manager.name, manager)
      const { log = [], term, commit, lastIndex } = this.#views.get(manager.name) ?? manager
      return { ...manager, log, term, commit, lastIndex }
    })
  }
}
