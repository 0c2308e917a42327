import type { Instant } from "./instant.ts"
import { type StateMachine, type Wake, wake } from "./state-machine.ts"

/** What StateMachineDriver needs from its surroundings: a clock, one timer, and the execution of outputs. */
export interface DriverOptions<Input, Output> {
  readonly now: () => Instant
  /** Executes one output. It may pass new inputs, at once or later. Those passed at once are queued. */
  readonly execute: (output: Output) => void
  /** Sets the driver's one timer, or cancels it with undefined. When it fires, call wake(). */
  readonly setAlarm: (at: Instant | undefined) => void
  /**
   * Returns an input that must come before the next one, such as a change of the clock. It is called after each reading
   * of `now`.
   */
  readonly urgent?: () => NoInfer<Input> | undefined
  /** Receives each step before its outputs are executed. */
  readonly observe?: (now: Instant, input: Input | Wake, outputs: ReadonlyArray<Output>) => void
}

/**
 * Runs a StateMachine by its driver contract: one input at a time, then its outputs in order, then the timer. `now`
 * never goes back, even if the clock does.
 */
export class StateMachineDriver<
  Input,
  Output,
  Machine extends StateMachine<Input, Output> = StateMachine<Input, Output>,
> {
  readonly machine: Machine
  readonly #world: DriverOptions<Input, Output>
  readonly #inputs: Array<Input | Wake> = []
  #now = Number.NEGATIVE_INFINITY
  #stepping = false
  #stopped = false

  constructor(machine: Machine, world: DriverOptions<Input, Output>) {
    this.machine = machine
    this.#world = world
    this.#world.setAlarm(machine.nextWake())
  }

  input(input: Input | Wake): void {
    if (this.#stopped) return
    if (this.#stepping) this.#inputs.push(input)
    else if (this.#inputs.length === 0) this.#run(input)
    else {
      // An earlier step threw and left inputs in the queue. They run before the new one.
      this.#inputs.push(input)
      this.#run(this.#inputs.shift())
    }
  }

  wake(): void {
    this.input(wake)
  }

  /** Stops for good: no further inputs or outputs. */
  stop(): void {
    this.#stopped = true
    this.#inputs.length = 0
    this.#world.setAlarm(undefined)
  }

  #run(first: Input | Wake | undefined): void {
    this.#stepping = true
    try {
      for (let input = first; input !== undefined; input = this.#inputs.shift()) this.#step(input)
    } finally {
      this.#stepping = false
    }
    if (!this.#stopped) this.#world.setAlarm(this.machine.nextWake())
  }

  #step(input: Input | Wake): void {
    this.#now = Math.max(this.#now, this.#world.now())
    const urgent = this.#world.urgent?.()
    if (urgent !== undefined) this.#stepMachine(urgent)
    if (!this.#stopped) this.#stepMachine(input)
  }

  #stepMachine(input: Input | Wake): void {
    const outputs = this.machine.step(this.#now, input)
    this.#world.observe?.(this.#now, input, outputs)
    for (const output of outputs) {
      if (this.#stopped) return
      this.#world.execute(output)
    }
  }
}
