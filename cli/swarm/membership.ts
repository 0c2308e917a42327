import * as api from "../../client/api/index.ts"
import { CliError } from "../../client/errors.ts"
import { bool, text } from "../args/flag.ts"
import { command as define, exactly, noArgs } from "../command.ts"
import { addressFlags, availabilityOf, listenAddress } from "./address.ts"
import { getSwarm, printJoinCommand } from "./join-instructions.ts"

export const join = define({
  usage: "[OPTIONS] HOST:PORT",
  arity: exactly(1),
  flags: { ...addressFlags, token: text("Token for entry into the swarm") },
  examples: [
    [
      "drydock --host tcp://127.0.0.1:2376 swarm join --token SWMTKN-1-... 10.0.0.1:2377",
      "Join a swarm; 'drydock swarm join-token' prints the command",
    ],
  ],
  async run(cli, { flags, changed, args: [remote = ""] }) {
    const body = {
      ListenAddr: listenAddress(flags["listen-addr"]),
      AdvertiseAddr: flags["advertise-addr"],
      DataPathAddr: flags["data-path-addr"],
      RemoteAddrs: [remote],
      JoinToken: flags.token,
      ...availabilityOf(flags.availability, changed),
    }
    await cli.engine.post("/swarm/join", { body })
    const info = await api.getInfo(cli.engine)
    cli.out(`This node joined a swarm as a ${info.Swarm?.ControlAvailable === true ? "manager" : "worker"}.\n`)
  },
})

export const joinToken = define({
  usage: "[OPTIONS] (worker|manager)",
  arity: exactly(1),
  flags: {
    quiet: bool("Only display token", { short: "q" }),
    rotate: bool("Rotate join token"),
  },
  examples: [
    ["drydock swarm join-token worker", "Show the command to join as a worker"],
    ["drydock swarm join-token --rotate --quiet manager", "Replace the join token for managers"],
  ],
  async run(cli, { flags, args: [role = ""] }) {
    if (role !== "worker" && role !== "manager") throw new CliError(`unknown role ${role}`)
    if (flags.rotate) {
      const { Version, Spec } = await getSwarm(cli)
      const query = {
        version: Version.Index,
        rotateWorkerToken: role === "worker",
        rotateManagerToken: role === "manager",
        rotateManagerUnlockKey: false,
      }
      await cli.engine.post("/swarm/update", { query, body: Spec })
      if (!flags.quiet) cli.out(`Successfully rotated ${role} join token.\n\n`)
    }
    // Read the swarm again, because its tokens may have just changed.
    const { JoinTokens } = await getSwarm(cli)
    if (flags.quiet) return cli.out(`${role === "worker" ? JoinTokens.Worker : JoinTokens.Manager}\n`)
    const info = await api.getInfo(cli.engine)
    await printJoinCommand(cli, info.Swarm?.NodeID ?? "", role)
  },
})

export const leave = define({
  usage: "[OPTIONS]",
  arity: noArgs,
  flags: { force: bool("Force this node to leave the swarm, ignoring warnings", { short: "f" }) },
  examples: [["drydock --host tcp://127.0.0.1:2378 swarm leave", "Make the node at an address leave its swarm"]],
  async run(cli, { flags }) {
    await cli.engine.post("/swarm/leave", { query: { force: flags.force ? 1 : undefined } })
    cli.out("Node left the swarm.\n")
  },
})
