import { shellWord } from "../core/shell-word.ts"
import { type HostPlace, LiveCluster, nodeName } from "./cluster.ts"
import { type Dockerd, startDockerd } from "./dockerd.ts"
import { hostState } from "./host-state.ts"
import type { Lan, LanOptions, Machine } from "./lan.ts"
import { HostWithSetups, lanFor, setupsNamed } from "./setups/apply.ts"
import type { HostSetup } from "./setups/setup.ts"

/** Hosts with a network namespace, a real engine and a daemon each, in one cluster, and one machine that is no part of it. */
export interface Fleet {
  readonly lan: Lan
  readonly outside: Machine
  readonly engines: ReadonlyArray<Dockerd>
  readonly cluster: LiveCluster
  readonly setups: ReadonlyArray<HostSetup>
  /** What the hosts were like before their daemons began. Swarm mode leaves networks behind, so nothing is said of its hosts. */
  readonly before: ReadonlyArray<string>
  /** Ends everything and leaves nothing behind, but, when it is to be kept, the folder with the daemons' logs. */
  readonly end: (options?: { readonly keep?: boolean }) => Promise<void>
}

export interface FleetOptions extends Pick<LanOptions, "links"> {
  readonly managers: number
  readonly workers: number
  /** Whose cluster it is: Drydock's, or that of the engines' own swarm mode. */
  readonly as?: "drydock" | "swarm"
  /** Names of what the hosts are to have (setups/index.ts), with commas between them, besides what DRYDOCK_SETUPS names. */
  readonly setups?: string
  /** More options of every dockerd. */
  readonly engineFlags?: ReadonlyArray<string>
  /** The same for the dockerd of one host; managers first. */
  readonly engineFlagsAt?: (index: number) => ReadonlyArray<string>
  /** More environment variables of every dockerd. */
  readonly engineEnv?: Readonly<Record<string, string>>
  /** The same for the dockerd of one host; managers first. */
  readonly engineEnvAt?: (index: number) => Readonly<Record<string, string>>
  /** Changes the hosts before their daemons begin. */
  readonly prepare?: (engines: ReadonlyArray<Dockerd>, hosts: ReadonlyArray<Machine>, lan: Lan) => Promise<unknown>
  /** What the daemon of a host is told besides its engine; managers first. */
  readonly settings?: (index: number) => Pick<HostPlace, "flags" | "env" | "membership" | "program">
}

export async function startFleet({
  managers,
  workers,
  as,
  links,
  setups = "",
  engineFlags = [],
  engineFlagsAt = () => [],
  engineEnv,
  engineEnvAt,
  prepare,
  settings,
}: FleetOptions): Promise<Fleet> {
  const chosen = setupsNamed(setups)
  const lan = lanFor(chosen, links)
  const hosts = Array.from({ length: managers + workers }, () => lan.add())
  const outside = lan.addClient()
  const withSetups = hosts.map((machine, index) => new HostWithSetups(nodeName(index, managers), machine, chosen))
  const engines: Array<Dockerd> = []
  let cluster: LiveCluster | undefined
  const end = async (options?: { readonly keep?: boolean }) => {
    const undisturbed = await Promise.allSettled(withSetups.map((host) => host.end()))
    await cluster?.end(options)
    await Promise.all(engines.map((engine) => engine.stop()))
    lan.remove()
    for (const one of undisturbed) if (one.status === "rejected") throw one.reason
  }
  try {
    const started = await Promise.allSettled(
      hosts.map(async (machine, index) => {
        await withSetups[index]?.boot()
        const flags = [...(withSetups[index]?.engineFlags ?? []), ...engineFlags, ...engineFlagsAt(index)]
        const variables = Object.entries({
          ...withSetups[index]?.environment,
          ...engineEnv,
          ...engineEnvAt?.(index),
        }).map((variable) => variable.join("="))
        return await startDockerd({
          machine,
          hostname: nodeName(index, managers),
          flags,
          wrapper: ["env", ...variables.map(shellWord)],
        })
      }),
    )
    for (const one of started) if (one.status === "fulfilled") engines.push(one.value)
    for (const one of started) if (one.status === "rejected") throw one.reason
    await Promise.all(withSetups.map((host, index) => host.prepare(engines[index])))
    const before = as === "swarm" ? [] : await Promise.all(engines.map(hostState))
    await prepare?.(engines, hosts, lan)
    const place = (index: number) => {
      const machine = hosts[index]
      const { socketPath = "" } = engines[index] ?? {}
      const swarm = as === "swarm" ? { swarm: socketPath } : {}
      const { flags = [], env, ...others } = settings?.(index) ?? {}
      const all = {
        ...others,
        env: { ...withSetups[index]?.environment, ...env },
        flags: [...(withSetups[index]?.daemonFlags ?? []), ...flags],
      }
      return { engine: `unix://${socketPath}`, ...swarm, ...all, ...(machine && { machine }) }
    }
    cluster = await LiveCluster.start({ managers, workers, place })
    for (const { formed } of chosen) await formed?.(cluster)
    for (const host of withSetups) host.begin()
    return { lan, outside, engines, cluster, setups: chosen, before, end }
  } catch (error) {
    await end()
    throw error
  }
}
