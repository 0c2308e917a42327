import type { Random } from "../../core/random.ts"
import { type MemberId, MemoryLogStorage, type SaveOutput } from "../../raft/index.ts"
import type { Driver, Platform } from "../../raft/machine/driver.ts"
import type { Answer, Request } from "../../raft/machine/protocol.ts"
import { RaftDisk } from "../disk/disk.ts"
import type { Network } from "../network/network.ts"
import { SkewedClock } from "../raft/clock.ts"
import type { EventQueue } from "../time/event-queue.ts"
import { WakeTimer } from "../time/wake-timer.ts"

export interface HostOptions {
  readonly id: MemberId
  readonly queue: EventQueue
  readonly random: Random
  readonly network: Network<{ readonly from: MemberId; readonly frame: Uint8Array }>
  /** The network between clients and members. It carries JSON, as a real connection does. */
  readonly clientNetwork: Network<string>
  readonly createDriver: (platform: Platform) => Driver
  readonly applied: NonNullable<Platform["applied"]>
}

export const memberName = (id: MemberId): string => `member${id}`

/** The simulated platform of one member: a clock, a disk, and a process that can crash or freeze. */
export class Host {
  readonly id: MemberId
  readonly name: string
  readonly clock: SkewedClock
  readonly device: RaftDisk
  diskFull = false
  /** The running driver. Undefined while the host is down. */
  driver: Driver | undefined
  readonly #options: HostOptions
  #timer: WakeTimer | undefined
  /** The events that arrive during a freeze. Undefined unless the host is frozen. */
  #missed: Array<() => void> | undefined

  constructor(options: HostOptions) {
    this.id = options.id
    this.name = memberName(options.id)
    this.#options = options
    this.clock = new SkewedClock(() => options.queue.now)
    this.device = new RaftDisk(options.queue, options.random.fork("disk"), new MemoryLogStorage())
  }

  get endpoint(): string {
    return this.name
  }

  skewClock(rate: number, jump_ms: number): void {
    this.clock.skew(rate, jump_ms)
  }

  get canWrite(): boolean {
    return this.driver !== undefined && this.#missed === undefined && !this.diskFull
  }

  start(): void {
    if (this.driver !== undefined) return
    const { queue, network, clientNetwork, createDriver, applied } = this.#options
    const random = this.#options.random.fork("life")
    const run = (act: () => void): void => {
      if (this.driver !== driver) return
      if (this.#missed) this.#missed.push(() => run(act))
      else act()
    }
    const timer = new WakeTimer(queue, () => run(() => driver.wake()))
    const driver: Driver = createDriver({
      now: () => this.clock.now,
      wallClock: () => this.clock.now,
      random: () => random.next(),
      wakeAt: (at) => timer.set(at === undefined ? undefined : Math.max(queue.now, this.clock.when(at))),
      send: (to, frame) => network.send(this.name, memberName(to), { from: this.id, frame }),
      load: () => this.device.load(),
      save: (saves, done) => this.#save(saves, (isDurable) => run(() => done(isDurable))),
      applied,
    })
    this.driver = driver
    this.#timer = timer
    network.attach(this.name, (_, { from, frame }) => run(() => driver.receive(from, frame)))
    clientNetwork.attach(this.name, (client, text) => {
      const request: Request = JSON.parse(text)
      const send = (answer: Answer): void => clientNetwork.send(this.name, client, JSON.stringify(answer))
      run(() => driver.request(request, (reply) => send({ ...reply, id: request.id })))
    })
    driver.wake()
  }

  crash(): void {
    if (this.driver === undefined) return
    this.driver = undefined
    this.#missed = undefined
    this.#timer?.stop()
    this.#options.network.detach(this.name)
    this.#options.clientNetwork.detach(this.name)
    this.device.crash()
  }

  restart(): void {
    this.crash()
    this.start()
  }

  pause(): void {
    if (this.driver !== undefined) this.#missed ??= []
  }

  resume(): void {
    const missed = this.#missed ?? []
    this.#missed = undefined
    for (const act of missed) act()
  }

  #save(saves: ReadonlyArray<SaveOutput>, done: (isDurable: boolean) => void): void {
    if (this.diskFull) {
      this.#options.queue.after(1, () => done(false))
      return
    }
    let left = saves.length
    for (const save of saves) {
      this.device.save(save, () => {
        if (--left === 0) done(true)
      })
    }
  }
}
