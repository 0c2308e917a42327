import * as Effect from "effect/Effect"
import { orReport } from "../../../core/or-report.ts"
import { HostNetworkError } from "../driver/commands.ts"
import { changesTo, type HostChange } from "./changes.ts"
import { expectedState } from "./expected.ts"
import type { HostKernel } from "./kernel.ts"
import type { HostState, WantedDevice, WantedHost } from "./state.ts"

export interface KeeperOptions {
  readonly kernel: HostKernel
  /** Called after changes by other programs have been repaired. */
  readonly restored: (changes: ReadonlyArray<string>) => void
}

/** Reconciles a host's network state with the desired one. Not safe for concurrent use. */
export class HostKeeper {
  readonly #options: KeeperOptions
  /** The rules that each table was given, and how the host shows them. */
  #tables = new Map<string, { readonly rules: string; readonly shown: string }>()
  /** The wanted state that was last applied. */
  #kept: WantedHost | undefined
  /**
   * The state that the host should have after the last change, unless other programs have interfered. Undefined if it
   * has to be read.
   */
  #expected: HostState | undefined

  constructor(options: KeeperOptions) {
    this.#options = options
  }

  /** Reads the host's state, and applies the wanted one, which may depend on it. Succeeds with the new state. */
  readonly keep = (wanted: Wanted): Effect.Effect<HostState, HostNetworkError> =>
    Effect.gen({ self: this }, function* () {
      const { kernel, restored } = this.#options
      this.#expected = undefined
      const have = yield* kernel.read
      const want = yield* attempt(wanted, have)

      const lost = this.#kept === undefined ? [] : this.#changesTo(have, this.#kept)
      const state = yield* this.#apply(have, want, this.#changesTo(have, want))
      if (lost.length > 0) restored(lost.flatMap(describe))
      return state
    })

  /**
   * Like `keep`, but without reading the host if its state is known. What other programs have changed is left to
   * `keep`.
   */
  readonly update = (wanted: Wanted): Effect.Effect<HostState, HostNetworkError> =>
    Effect.gen({ self: this }, function* () {
      const have = this.#expected
      if (have === undefined) return yield* this.keep(wanted)
      const want = yield* attempt(wanted, have)

      const changes = this.#changesTo(have, want)
      if (changes.some(isUnpredictable)) return yield* this.keep(wanted)
      // A failure means that the host is not as expected. If it has another cause, `keep` fails with it too.
      return yield* Effect.catch(this.#apply(have, want, changes), () => this.keep(wanted))
    })

  /**
   * Adds a bridge that the engine has just created to the known state, without reading the whole host. If the bridge is
   * missing, or takes the place of a known one, the next update reads the host.
   */
  readonly addBridge = (name: string): Effect.Effect<void, HostNetworkError> =>
    Effect.gen({ self: this }, function* () {
      const known = this.#expected
      this.#expected = undefined
      if (known === undefined || known.devices.has(name)) return
      const { devices, hostRoutes } = yield* this.#options.kernel.bridges
      const bridge = devices.get(name)
      if (bridge) this.#expected = { ...known, hostRoutes, devices: new Map(known.devices).set(name, bridge) }
    })

  /**
   * Assumes that a VXLAN device has learnt these MAC addresses at a wrong host, so that the next update removes them.
   */
  distrust(name: string, macs: Iterable<string>): void {
    const device = this.#expected?.devices.get(name)
    if (this.#expected === undefined || device === undefined) return
    const learnt = new Map(device.learnt)
    for (const mac of macs) learnt.set(mac, "unknown")
    this.#expected = { ...this.#expected, devices: new Map(this.#expected.devices).set(name, { ...device, learnt }) }
  }

  #hasRules(have: HostState, { tables, guards }: WantedHost, name: string): boolean {
    const given = this.#tables.get(name)
    const rules = tables.get(name) ?? guards?.get(name)
    return given !== undefined && given.rules === rules && given.shown === have.tables.get(name)
  }

  #changesTo(have: HostState, want: WantedHost): ReadonlyArray<HostChange> {
    return changesTo(have, want, (name) => this.#hasRules(have, want, name))
  }

  #apply(
    have: HostState,
    want: WantedHost,
    changes: ReadonlyArray<HostChange>,
  ): Effect.Effect<HostState, HostNetworkError> {
    return Effect.gen({ self: this }, function* () {
      const { kernel } = this.#options
      // After a failure the kernel's state is unknown, and must be read again.
      this.#kept = undefined
      this.#expected = undefined
      for (const change of changes)
        yield* change.mayFail
          ? kernel.change(change).pipe(orReport("cannot change the host's network", /No such|Cannot find|File exists/))
          : kernel.change(change)

      // A table that was not written keeps its record, or another program's change to it would count as ours.
      const tables = changes.some(({ program }) => program === "nft") ? yield* kernel.tables : have.tables
      const given = [...(want.guards ?? []), ...want.tables].flatMap(([name, rules]) => {
        const shown = (this.#hasRules(have, want, name) ? have.tables : tables).get(name)
        return rules === "" || shown === undefined ? [] : [[name, { rules, shown }] as const]
      })
      this.#tables = new Map(given)

      const state = { ...expectedState(have, want), tables }
      this.#kept = withoutLearnt(want)
      if (!changes.some(isUnpredictable)) this.#expected = state
      return state
    })
  }
}

type Wanted = (have: HostState) => WantedHost

const attempt = (wanted: Wanted, have: HostState): Effect.Effect<WantedHost, HostNetworkError> =>
  Effect.try({
    try: () => wanted(have),
    catch: (error) => new HostNetworkError({ command: "", message: String(error) }),
  })

/**
 * Whether the result of a change has to be read. The engine writes to the firewall too, and deleting a device also
 * deletes its ports, routes and settings.
 */
const isUnpredictable = ({ program, lines }: HostChange): boolean =>
  program === "iptables" || lines.some((line) => line.startsWith("link del "))

/**
 * Leaves out what changes without outside interference: what a device has learnt, and the MAC addresses of the engine's
 * bridges, which the engine sets.
 */
const withoutLearnt = ({ devices, ...rest }: WantedHost): WantedHost => ({
  ...rest,
  devices: new Map(
    [...devices].map(([name, device]): readonly [string, WantedDevice | "gone"] => {
      if (device === "gone") return [name, device]
      const { outdated: _, mac, ...kept } = device
      return [name, mac === undefined || device.type === undefined ? kept : { ...kept, mac }]
    }),
  ),
})

const describe = ({ program, lines }: HostChange): ReadonlyArray<string> =>
  program === "nft"
    ? [...lines.join("\n").matchAll(/^table \S+ (\S+) \{$/gm)].map(([, name]) => `nft table ${name}`)
    : lines.map((line) => `${program} ${line}`)
