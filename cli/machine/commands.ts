import * as Result from "effect/Result"
import type { Machine } from "../../client/api/index.ts"
import { relayOf } from "../../client/container-nodes/relay-client.ts"
import { CliError, forEach } from "../../client/errors.ts"
import { byName } from "../../core/go/natural-order.ts"
import { shellWord } from "../../core/shell-word.ts"
import { failWords } from "../../sim/actions/fail-words.ts"
import { bool, bytes, cpus, format, labels, one, text } from "../args/flag.ts"
import type { Cli } from "../cli.ts"
import { atLeast, type Command, command as define, exactly, noArgs } from "../command.ts"
import { capitalize } from "../format/human.ts"
import { type Listing, type Row, renderList } from "../format/listing.ts"
import { toMap } from "../service/options/key-value.ts"
import { machines } from "./api.ts"
import { realMachines } from "./real/list.ts"

const installFlags = {
  package: text("Drydock's Debian package (default: built from this clone)"),
  yes: bool("Do not ask", { short: "y" }),
}

const realFlags = {
  ...installFlags,
  ssh: text("Set up the real server at [USER@]HOST[:PORT]"),
  role: one<"manager" | "worker">(
    "string",
    'The server\'s role, "manager" or "worker" (default: manager, until there are three)',
    (role) =>
      role === "manager" || role === "worker" ? Result.succeed(role) : Result.fail("must be manager or worker"),
  ),
  "advertise-addr": text("IPv4 address at which other nodes reach the server"),
  tunnel: bool("Use the encrypted tunnel even between private addresses"),
  restore: text("Start the cluster from this backup's folder or file, in place of the saved servers"),
  "passphrase-file": text('Read the backup\'s passphrase from the first line of a file ("-": standard input)'),
}

const simulatedFlags = {
  cpus: cpus("Number of CPUs (default 4.00)"),
  memory: bytes("Amount of memory (default 8GiB)"),
  label: labels("Set metadata on the machine's engine"),
}

/** The client for commands that must not reach real servers. Throws CliError if the machines are real. */
function testMachines(cli: Cli): ReturnType<typeof machines> {
  if (realMachines(cli))
    throw new CliError("these machines are real servers, and this command is only for simulated ones. try: drydock sim")
  return machines(relayOf(cli.host) ?? cli.engine, cli.host)
}

export const create = define({
  usage: "[OPTIONS] MACHINE",
  arity: exactly(1),
  flags: { ...realFlags, ...simulatedFlags },
  examples: [
    [
      "drydock machine create --ssh root@203.0.113.7 host1",
      "Install Drydock on a server, and create or join the cluster",
    ],
    [
      "drydock machine create --ssh root@203.0.113.8 --restore swarm.backup new1",
      "Recover from the loss of all servers",
    ],
    ["drydock machine create node9", "Create a simulated machine, which can join the swarm with 'docker swarm join'"],
    ["drydock machine create --cpus 16 --memory 64G --label disk=ssd big1", "Create a machine with more resources"],
  ],
  async run(cli, { flags, changed, args: [name = ""] }) {
    const isReal = changed.has("ssh")
    const misplaced = Object.keys(isReal ? simulatedFlags : realFlags).find((flag) => changed.has(flag))
    if (misplaced) throw new CliError(`--${misplaced} ${isReal ? "is only for simulated machines" : "needs --ssh"}`)
    if (changed.has("restore") && !flags.restore) throw new CliError("--restore needs the path of a backup")
    if (changed.has("passphrase-file") && !flags.restore) throw new CliError("--passphrase-file needs --restore")
    if (isReal) return (await import("./real/create.ts")).createServer(cli, name, flags)
    if (realMachines(cli)) throw new CliError("these machines are real servers: name the new one with --ssh USER@HOST")

    const machine = await testMachines(cli).create({
      Name: name,
      ...(flags.cpus !== undefined && { NanoCPUs: flags.cpus }),
      ...(flags.memory !== undefined && { MemoryBytes: flags.memory }),
      ...(flags.label.length > 0 && { Labels: toMap(flags.label) }),
    })
    cli.out(`${machine.Name}\n`)
    if (machine.Port !== undefined) cli.out(`\n  docker -H tcp://127.0.0.1:${machine.Port} swarm join --token ...\n`)
  },
})

export const env = define({
  usage: "MACHINE",
  arity: exactly(1),
  flags: {},
  examples: [['eval "$(drydock machine env manager2)"', "Use a machine with docker and drydock in this shell"]],
  async run(cli, { args: [name = ""] }) {
    const address = realMachines(cli)?.address(name) ?? (await addressOf(cli, name))
    cli.out(`export DOCKER_HOST=${shellWord(address)}\n`)
    cli.out(`# Run this command to configure your shell:\n# eval "$(drydock machine env ${shellWord(name)})"\n`)
  },
})

async function addressOf(cli: Cli, name: string): Promise<string> {
  const list = await testMachines(cli).list()
  const machine = list.find(({ Name }) => Name === name)
  if (machine === undefined) {
    throw new CliError(`no such machine: ${name} (there are ${list.map(({ Name }) => Name).join(", ")})`)
  }
  if (apiAddress(machine) === "") throw new CliError(`${name} has no API address`)
  return apiAddress(machine)
}

const apiAddress = ({ Host = "", Port }: Machine): string => (Port === undefined ? Host : `tcp://127.0.0.1:${Port}`)

export const upgrade = define({
  usage: "[OPTIONS] [MACHINE...]",
  arity: atLeast(0),
  flags: installFlags,
  examples: [["drydock machine upgrade --package drydock.deb", "Save the managers' data, and upgrade all servers"]],
  run: async (cli, { flags, args }) => (await import("./real/upgrade.ts")).upgradeServers(cli, args, flags),
})

const listing: Listing = {
  type: "*machine.machineContext",
  headers: { ID: "NAME", Name: "NAME", Role: "ROLE", State: "STATE", Leader: "LEADER", IP: "IP", Address: "ADDRESS" },
  columns: ["Name", "Role", "State", "Leader", "IP", "Address"],
}

const realListing: Listing = {
  ...listing,
  headers: { ...listing.headers, Version: "VERSION" },
  columns: [...listing.columns, "Version"],
}

export const ls = define({
  usage: "[OPTIONS]",
  arity: noArgs,
  flags: { format: format(), quiet: bool("Only display names", { short: "q" }) },
  examples: [
    ["drydock machine ls", "List all machines with their state, IP address (for --advertise-addr) and API address"],
  ],
  async run(cli, { flags }) {
    const real = realMachines(cli)
    if (real) return cli.out(await renderList(realListing, await real.rows(), flags))

    const list = await testMachines(cli).list()
    const rows = [...list].sort(byName((machine) => machine.Name)).map(machineRow)
    cli.out(await renderList(listing, rows, flags))
  },
})

const machineRow = (machine: Machine): Row => ({
  ID: machine.Name,
  Name: machine.Name,
  Role: machine.Role,
  State: capitalize(machine.State),
  Leader: machine.Leader === true ? "*" : "",
  IP: machine.Address ?? "",
  Address: apiAddress(machine),
})

/** A command that does the same to each machine that it names. */
const onEach = (verb: "remove" | "crash" | "stop" | "start", example: readonly [string, string]): Command =>
  define({
    usage: "MACHINE [MACHINE...]",
    arity: atLeast(1),
    flags: {},
    examples: [example],
    run: (cli, { args }) =>
      forEach(args, async (name) => {
        const real = realMachines(cli)
        if (real && verb === "remove") real.forget(name)
        else await testMachines(cli)[verb](name)
        cli.out(`${name}\n`)
      }),
  })

export const rm = onEach("remove", [
  "drydock machine rm node9",
  "Remove a simulated machine, or forget a real one; remove its node with 'drydock node rm'",
])

export const crash = onEach("crash", ["drydock machine crash manager1", "Cut a machine's power, losing unwritten data"])

export const stop = onEach("stop", [
  "drydock machine stop manager1",
  "Shut down a machine; if it is the leader, another one takes over first",
])

export const start = onEach("start", ["drydock machine start manager1", "Start a machine with the data on its disk"])

export const cut = define({
  usage: "MACHINE [MACHINE]",
  arity: { min: 1, max: 2 },
  flags: {},
  examples: [
    ["drydock machine cut manager1 manager2", "Disconnect two machines from each other"],
    ["drydock machine cut manager1", "Disconnect a machine from all others"],
  ],
  async run(cli, { args: [a = "", b] }) {
    await testMachines(cli).cut(a, b)
  },
})

export const heal = define({
  usage: "",
  arity: noArgs,
  flags: {},
  examples: [["drydock machine heal", "Reconnect all machines"]],
  async run(cli) {
    await testMachines(cli).heal()
    cli.out("healed\n")
  },
})

export const fail = define({
  usage: `MACHINE ${Object.keys(failWords).join("|")} [CONTAINER]`,
  arity: { min: 2, max: 3 },
  flags: {},
  examples: [
    ["drydock machine fail worker1 oom web", "Make a container run out of memory"],
    ["drydock machine fail worker1 registry-down", "Make pulls fail until 'recover'"],
    ["drydock machine fail worker1 engine-down", "Stop the machine's Docker engine; a Drydock node keeps running"],
  ],
  run: async (cli, { args: [machine = "", fault = "", container] }) => {
    await testMachines(cli).fail(machine, fault, container)
    cli.out(`${machine}\n`)
  },
})
