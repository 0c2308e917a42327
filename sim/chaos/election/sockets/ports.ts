import type { NodeProcess, Surroundings } from "../process.ts"
import { isWildcard } from "./addresses.ts"

export interface Binding {
  readonly node: NodeProcess
  readonly address: string
  readonly port: number
}

/** Linux's default range of ephemeral ports. */
const ephemeral = { first: 32_768, count: 28_232 }

/** The bound ports of one protocol, on all hosts. */
export class Ports<Bound extends Binding> {
  readonly bound = new Set<Bound>()
  #drawn = 0

  /** The bindings that get the traffic for an address and port. For a wildcard, that is all on the port. */
  at(id: string, address: string, port: number): Array<Bound> {
    const overlaps = (other: string): boolean => other === address || isWildcard(other) || isWildcard(address)
    return [...this.bound].filter((one) => one.node.id === id && one.port === port && overlaps(one.address))
  }

  drawFree(id: string): number {
    const port = ephemeral.first + (this.#drawn++ % ephemeral.count)
    return this.at(id, "::", port).length === 0 ? port : this.drawFree(id)
  }

  add(binding: Bound): void {
    // Code that catches the error of `process.exit()` runs on, and must not take the next boot's port.
    if (binding.node.isAlive) this.bound.add(binding)
  }

  release(dead: NodeProcess): void {
    for (const binding of this.bound) if (binding.node === dead) this.bound.delete(binding)
  }
}

/** Returns a function that gives each run its own state, which is created at its first use. */
export function perRun<State>(create: () => State): (world: Surroundings) => State {
  const states = new WeakMap<Surroundings, State>()
  return (world) => {
    const state = states.get(world) ?? create()
    states.set(world, state)
    return state
  }
}
