import * as api from "../../client/api/index.ts"
import { CliError } from "../../client/errors.ts"
import { emptyClusterSpec } from "../../core/model/cluster.ts"
import { returnWaitNotice } from "../../core/model/node.ts"
import { messageOf } from "../../core/thrown.ts"
import { bool, commaList, uint } from "../args/flag.ts"
import type { Cli } from "../cli.ts"
import { command as define, noArgs } from "../command.ts"
import { confirmed } from "../confirm.ts"
import { addressFlags, availabilityOf, listenAddress } from "./address.ts"
import { swarmFlags, withSwarmFlags } from "./flags.ts"
import { printJoinCommand, printUnlockCommand, unlockKey } from "./join-instructions.ts"

export const command = define({
  usage: "[OPTIONS]",
  arity: noArgs,
  flags: {
    ...addressFlags,
    ...swarmFlags,
    autolock: bool("Enable manager autolocking (requiring an unlock key to start a stopped manager)"),
    "data-path-port": uint(
      "Port number to use for data path traffic (1024 - 49151). If no value is set or is set to 0, the default port (4789) is used.",
      "uint32",
    ),
    "default-addr-pool": commaList("default address pool in CIDR format", { type: "ipNetSlice" }),
    "default-addr-pool-mask-length": uint("default address pool subnet mask length (default 24)", "uint32"),
    "force-new-cluster": bool("Force create a new cluster from current state"),
  },
  examples: [
    ["drydock --host tcp://127.0.0.1:2375 swarm init", "Create a swarm on the engine at an address"],
    ["drydock swarm init --force-new-cluster", "Recover a swarm from one manager after the loss of the others"],
  ],
  async run(cli, { flags, changed }) {
    if (flags["force-new-cluster"] && !(await confirmForceNewCluster(cli))) return
    const body = {
      ListenAddr: listenAddress(flags["listen-addr"]),
      AdvertiseAddr: flags["advertise-addr"],
      DataPathAddr: flags["data-path-addr"],
      DataPathPort: flags["data-path-port"] ?? 0,
      ForceNewCluster: flags["force-new-cluster"],
      Spec: {
        ...withSwarmFlags({ ...emptyClusterSpec, Name: "" }, flags, undefined),
        EncryptionConfig: { AutoLockManagers: flags.autolock },
      },
      AutoLockManagers: flags.autolock,
      DefaultAddrPool: flags["default-addr-pool"],
      SubnetSize: flags["default-addr-pool-mask-length"] ?? 24,
      ...availabilityOf(flags.availability, changed),
    }
    const id = await api.initSwarm(cli.engine, { body }).catch(withAdvice)
    cli.out(`Swarm initialized: current node (${id}) is now a manager.\n\n`)
    await printJoinCommand(cli, id, "worker")
    cli.out("To add a manager to this swarm, run 'drydock swarm join-token manager' and follow the instructions.\n")
    if (flags.autolock) printUnlockCommand(cli, await unlockKey(cli))
    const info = await api.getInfo(cli.engine).catch(() => undefined)
    if (flags["force-new-cluster"] && (info?.Swarm?.Nodes ?? 0) > 1) cli.err(`\n${returnWaitNotice}\n`)
    const warning = info?.SwarmModeWarning
    if (warning) cli.err(`\n${warning}\n`)
  },
})

/** Asks for confirmation on a terminal, and says what is lost; a script goes on, as with docker. */
async function confirmForceNewCluster(cli: Cli): Promise<boolean> {
  if (!cli.isTerminal) return true
  const { Swarm } = await api.getInfo(cli.engine)
  const others = (Swarm?.RemoteManagers ?? []).filter(({ NodeID }) => NodeID !== Swarm?.NodeID)
  if (others.length === 0) return true
  const lost = others.map(({ Addr }) => `  - ${Addr}`).join("\n")
  return confirmed(
    cli,
    `WARNING! This will create a new cluster from this manager's state. These managers will be removed, and changes that only they have will be lost:
${lost}
This also applies if they are still running. They will come back as workers.`,
  )
}

function withAdvice(error: unknown): never {
  const text = messageOf(error)
  if (/could not choose an IP address to advertise|could not find the system's IP address/.test(text))
    throw new CliError(`${text} - specify one with --advertise-addr`)
  throw error
}
