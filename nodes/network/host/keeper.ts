import * as Effect from "effect/Effect"
import { orReport } from "../../../core/or-report.ts"
import { HostNetworkError } from "../driver/commands.ts"
import { changesTo, type HostChange } from "./changes.ts"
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
  readonly #tables = new Map<string, { readonly rules: string; readonly shown: string | undefined }>()
  /** What the host was made to be. */
  #kept: WantedHost | undefined

  constructor(options: KeeperOptions) {
    this.#options = options
  }

  /** Makes the host what it should be, which may depend on what is there. Succeeds with what was there. */
  readonly keep = (wanted: (have: HostState) => WantedHost): Effect.Effect<HostState, HostNetworkError> =>
    Effect.gen({ self: this }, function* () {
      const { kernel, restored } = this.#options
      const have = yield* kernel.read
      const want = yield* Effect.try({
        try: () => wanted(have),
        catch: (error) => new HostNetworkError({ command: "", message: String(error) }),
      })
      const hasRules =
        ({ tables, guards }: WantedHost) =>
        (name: string): boolean => {
          const given = this.#tables.get(name)
          const rules = tables.get(name) ?? guards?.get(name)
          return given !== undefined && given.rules === rules && given.shown === have.tables.get(name)
        }
      const kept = this.#kept
      const lost = kept === undefined ? [] : changesTo(have, kept, hasRules(kept))
      const changes = changesTo(have, want, hasRules(want))
      // After a failure the kernel's state is unknown, and must be read again.
      this.#kept = undefined
      for (const change of changes)
        yield* change.mayFail
          ? kernel.change(change).pipe(orReport("cannot change the host's network", /No such|Cannot find|File exists/))
          : kernel.change(change)
      const tables = changes.some(({ program }) => program === "nft") ? yield* kernel.tables : have.tables
      this.#tables.clear()
      for (const [name, rules] of [...(want.guards ?? []), ...want.tables])
        if (rules !== "") this.#tables.set(name, { rules, shown: tables.get(name) })
      this.#kept = withoutLearnt(want)
      if (lost.length > 0) restored(lost.flatMap(describe))
      return have
    })
}

/** What a device learns is no one's doing, and the MAC addresses of its own bridges the engine's. */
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
