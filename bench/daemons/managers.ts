import { createHash } from "node:crypto"
import { existsSync, renameSync } from "node:fs"
import { join } from "node:path"
import { answering, post } from "../../testbed/cluster.ts"
import { eventually } from "../../testbed/eventually.ts"
import { NodeProcess } from "../../testbed/node-process.ts"
import { tokensOf } from "../../testbed/views.ts"

/** Three daemons with simulated engines and the step probe. Their data can be used again by a later run. */
export class Managers {
  readonly all: ReadonlyArray<NodeProcess>
  readonly #folder: string

  /** `program`: the command of another build. */
  constructor(folder: string, program = "") {
    this.#folder = folder
    const [a = 0, b = 0] = createHash("sha256").update(folder).digest()
    const probe = new URL("step-probe.js", import.meta.url).href
    this.all = [1, 2, 3].map((number) => {
      const name = `manager${number}`
      const env = {
        NODE_OPTIONS: `${process.env.NODE_OPTIONS ?? ""} --import ${probe}`,
        PROFILE_FILE: join(folder, `${name}.cpuprofile`),
      }
      const address = `127.${1 + (a % 250)}.${b}.${number}`
      return new NodeProcess({
        name,
        folder: join(folder, name),
        address,
        engine: "sim:",
        env,
        ...(program && { program }),
      })
    })
  }

  /** The manager that led last. */
  get leader(): NodeProcess {
    const led = (manager: NodeProcess) => highest([...manager.log().matchAll(/ leads term=(\d+)/g)])
    return this.all.reduce((a, b) => (led(b) > led(a) ? b : a))
  }

  get term(): number {
    return highest(this.logged(/ term=(\d+)/g))
  }

  logged(pattern: RegExp): ReadonlyArray<RegExpMatchArray> {
    return this.all
      .filter(({ logFile }) => existsSync(logFile))
      .flatMap((manager) => [...manager.log().matchAll(pattern)])
  }

  /** Starts those that do not run, and forms a swarm unless the folder has one. */
  async start(): Promise<void> {
    const isNew = !this.all.some(({ databasePath }) => existsSync(databasePath))
    for (const manager of this.all) manager.start()
    for (const manager of this.all) await answering(manager)
    const [first, ...others] = this.all
    if (!isNew || first === undefined) return
    await post(first, "/swarm/init", { ListenAddr: `${first.address}:2377`, Spec: {} })
    const JoinToken = tokensOf(await first.get("/swarm")).JoinTokens.Manager
    const RemoteAddrs = [`${first.address}:2377`]
    for (const other of others)
      await post(other, "/swarm/join", { ListenAddr: `${other.address}:2377`, RemoteAddrs, JoinToken })
  }

  async kill(): Promise<void> {
    await Promise.all(this.all.map((manager) => manager.end("SIGKILL")))
  }

  /** Profiles all managers while `act` runs, into NAME-MANAGER.cpuprofile. That blocks them, and may cause elections. */
  async profile<A>(name: string, act: () => Promise<A>): Promise<A> {
    await this.#switchProfilers()
    const result = await act()
    await this.#switchProfilers()
    for (const manager of this.all) {
      const written = join(this.#folder, `${manager.name}.cpuprofile`)
      if (existsSync(written)) renameSync(written, join(this.#folder, `${name}-${manager.name}.cpuprofile`))
    }
    return result
  }

  async #switchProfilers(): Promise<void> {
    const switched = () => this.logged(/^profiler switched$/gm).length
    const pids = this.all.flatMap(({ pid }) => pid ?? [])
    const expected = switched() + pids.length
    for (const pid of pids) process.kill(pid, "SIGUSR2")
    await eventually("the profilers have switched", async () => switched() >= expected)
  }
}

const highest = (matches: ReadonlyArray<RegExpMatchArray>): number =>
  matches.reduce((most, [, term]) => Math.max(most, Number(term)), 0)
