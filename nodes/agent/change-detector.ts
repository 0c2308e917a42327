import type { DesiredNode, ManagerAddress } from "../protocol/dispatcher.ts"
import type { AgentOutput } from "./io.ts"
import type { Session } from "./session.ts"

/** Detects changes in the list of managers and in the node's desired state, so that each is output only once. */
export class ChangeDetector {
  #managers: ReadonlyArray<ManagerAddress>
  #wanted: DesiredNode | undefined

  constructor(managers: ReadonlyArray<ManagerAddress>) {
    this.#managers = managers
  }

  /** Returns the changes since the last call. */
  take({ managers, wanted }: Pick<Session, "managers" | "wanted">): ReadonlyArray<AgentOutput> {
    const outputs: Array<AgentOutput> = []
    if (managers !== this.#managers && !sameManagers(managers, this.#managers))
      outputs.push({ type: "managers", managers })
    this.#managers = managers
    if (wanted === undefined) return outputs
    if (!sameWanted(wanted, this.#wanted)) outputs.push({ type: "wanted", wanted })
    this.#wanted = wanted
    return outputs
  }
}

const sameWanted = (a: DesiredNode, b: DesiredNode | undefined): boolean =>
  a.role === b?.role && a.root === b.root && a.rotating === b.rotating

const sameManagers = (a: ReadonlyArray<ManagerAddress>, b: ReadonlyArray<ManagerAddress>): boolean =>
  a.length === b.length && a.every((one, i) => one.nodeId === b[i]?.nodeId && one.addr === b[i].addr)
