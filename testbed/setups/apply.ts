import { execFile, spawnSync } from "node:child_process"
import { setTimeout as pause } from "node:timers/promises"
import { promisify } from "node:util"
import { Random } from "../../core/random.ts"
import type { Dockerd } from "../dockerd.ts"
import { Lan, type LanOptions, type Machine, within } from "../lan.ts"
import { redeploySetups, setups } from "./index.ts"
import type { HostSetup, TestHost } from "./setup.ts"

const usual_ms = [2_000, 15_000] as const

/** The set-ups of these names, with commas between them, and those that DRYDOCK_SETUPS names. Throws where one cannot be had. */
export function setupsNamed(names: string): ReadonlyArray<HostSetup> {
  const all = `${names},${process.env.DRYDOCK_SETUPS ?? ""}`.split(",").filter((name) => name !== "")
  return [...new Set(all)].map((name) => {
    const found = setups.find((one) => one.name === name)
    if (found === undefined)
      throw new Error(`no set-up is called ${name}; there are ${setups.map((one) => one.name).join(", ")}`)
    const missing = missingPrograms(found)
    if (missing.length > 0) throw new Error(`hosts with ${name} need ${missing.join(", ")}`)
    return found
  })
}

/** The names of set-ups for the redeploy test, with commas between them. Each is drawn with this probability. */
export const drawSetups = (random: Random, probability: number): string =>
  redeploySetups.flatMap(({ name }) => (random.chance(probability) ? [name] : [])).join(",")

/** The network between hosts that have these set-ups. */
export const lanFor = (chosen: ReadonlyArray<HostSetup>, links: LanOptions["links"] = "cloud"): Lan =>
  new Lan({ links, isRouted: chosen.some(({ lan }) => lan === "routed") })

/** What this machine lacks for set-ups of these names; undefined: nothing. On CI nothing may be missing. */
export function missingForSetups(names: string): string | undefined {
  const asked = setups.filter(({ name }) => names.split(",").includes(name))
  const missing = [...new Set(asked.flatMap(missingPrograms))]
  if (missing.length === 0 || process.env.CI === "true") return undefined
  process.stderr.write(`skipped: hosts with ${names} need ${missing.join(", ")}\n`)
  return missing.join(", ")
}

const missingPrograms = ({ programs = [] }: HostSetup): ReadonlyArray<string> =>
  programs.filter((program) => spawnSync("sh", ["-c", 'command -v "$0"', program]).status !== 0)

/** One host with its set-ups, from its start to its end. */
export class HostWithSetups {
  readonly engineFlags: ReadonlyArray<string>
  readonly daemonFlags: ReadonlyArray<string>
  readonly environment: Readonly<Record<string, string>>
  readonly #setups: ReadonlyArray<HostSetup>
  readonly #over = new AbortController()
  #host: TestHost
  #disturbing: Promise<unknown> = Promise.resolve()

  constructor(name: string, machine: Machine, chosen: ReadonlyArray<HostSetup>) {
    const sh = async (script: string) =>
      (await promisify(execFile)(...within(machine.namespace, "sh", ["-c", script]))).stdout
    this.#host = { name, machine, engine: undefined, sh }
    this.#setups = chosen
    this.environment = Object.assign({}, ...chosen.map(({ environment }) => environment?.(this.#host)))
    this.engineFlags = chosen.flatMap(({ engineFlags = [] }) => engineFlags)
    this.daemonFlags = chosen.flatMap(({ daemonFlags = [] }) => daemonFlags)
  }

  async boot(): Promise<void> {
    for (const { boot } of this.#setups) await boot?.(this.#host)
  }

  async prepare(engine?: Dockerd): Promise<void> {
    this.#host = { ...this.#host, engine }
    for (const { prepare } of this.#setups) await prepare?.(this.#host)
  }

  /** From now on anything may happen to it that its set-ups name. */
  begin(): void {
    this.#disturbing = Promise.all(this.#setups.map((setup) => this.#disturb(setup)))
    // Who waits for its end hears of it.
    this.#disturbing.catch(() => undefined)
  }

  async end(): Promise<void> {
    this.#over.abort()
    const disturbed = await Promise.allSettled([this.#disturbing])
    for (const { remove } of this.#setups) await remove?.(this.#host)
    for (const one of disturbed) if (one.status === "rejected") throw one.reason
  }

  async #disturb({ name, disturb, every_ms = usual_ms }: HostSetup): Promise<void> {
    const random = new Random(`${name} ${this.#host.name}`)
    const { signal } = this.#over
    while (disturb !== undefined) {
      await pause(random.range(...every_ms), undefined, { signal }).catch(() => undefined)
      if (signal.aborted) return
      await disturb(this.#host)
    }
  }
}
