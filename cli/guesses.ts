import { type Group, isGroup } from "./table.ts"

/** Commands that exist, each with what it does. */
type Hints = ReadonlyArray<readonly [command: string, purpose: string]>

const status: Hints = [
  ["drydock why", "Show what is wrong"],
  ["drydock watch", "Show a live view of the cluster"],
  ["drydock node ls", "List the nodes"],
  ["drydock service ls", "List the services"],
]
const kill: Hints = [
  ["drydock machine crash NAME", "Crash a host of 'drydock sim' or 'drydock up --containers'"],
  ["drydock up", "Show the process IDs of a local cluster's daemons, for 'kill -9'"],
]
const add: Hints = [
  ["drydock machine create NAME", "Set up a server, or create a simulated host"],
  ["drydock swarm join-token worker", "Show the command with which a host joins"],
]
const raft: Hints = [
  ["drydock watch --view raft", "Show each manager's role, term and log"],
  ["drydock history", "List the elections, among other events"],
]

/**
 * Commands that people try, and what they are probably looking for. These are not aliases, because each has several
 * meanings.
 */
const guesses: ReadonlyArray<readonly [tried: ReadonlyArray<string>, hints: Hints]> = [
  [["status", "state", "health", "cluster", "swarm status", "node status", "service status", "stack status"], status],
  [["node kill", "node crash", "node stop", "machine kill"], kill],
  [["node add", "node create", "node join", "machine add", "machine join"], add],
  [["raft log", "raft logs", "raft status", "raft state", "raft leader", "raft ls", "leader"], raft],
  [["nodes"], [["drydock node ls", "List the nodes"]]],
  [["services"], [["drydock service ls", "List the services"]]],
]

/** The groups in which a command without its group is looked for, the likeliest first. */
const groups = ["service", "stack", "node", "machine", "swarm", "compose"]
/** The groups that stand in for each other, because people use either word for a host. */
const counterparts: Readonly<Record<string, string>> = { node: "machine", machine: "node" }

/** The commands that somebody may mean by an unknown `word` after the words of `path`. */
export function hintsFor(root: Group, path: ReadonlyArray<string>, word: string): Hints {
  const guessed = guesses.find(([tried]) => tried.includes([...path, word].join(" ")))
  if (guessed) return guessed[1].filter(([command]) => Object.hasOwn(root.commands, command.split(" ")[1] ?? ""))

  const candidates = path.length === 0 ? groups : [counterparts[path.join(" ")] ?? ""]
  return candidates.flatMap((name) => {
    const group = root.commands[name]
    const commands = group && isGroup(group) ? Object.entries(group.commands) : []
    return commands
      .filter(([own, entry]) => own === word || (!isGroup(entry) && entry.aliases?.includes(word)))
      .map(([own, { summary }]) => [`drydock ${name} ${own}`, summary] as const)
  })
}
