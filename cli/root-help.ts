// How `drydock --help` groups the commands. A test checks that each has exactly one place here.

/** The commands that are listed with their summaries. */
export const commandsByTask: Readonly<Record<string, ReadonlyArray<string>>> = {
  "Start here": ["sim", "deploy", "watch", "why", "rehearse", "machine"],
  "Run a cluster": ["up", "down", "daemon", "migrate", "backup", "restore"],
  "Understand and plan": ["history", "explain", "capacity", "rebalance"],
  Test: ["chaos", "raft", "snapshot"],
  "Set up the command line": ["completion", "install-plugins"],
}

/** The commands that docker has too. Readers know them, so the names are enough. */
export const commandsOfDocker: Readonly<Record<string, ReadonlyArray<string>>> = {
  swarm: ["stack", "service", "task", "node", "swarm", "secret", "config"],
  objects: ["compose", "container", "image", "network", "volume", "system"],
  containers: ["run", "exec", "logs", "ps", "cp", "stats", "start", "stop", "restart", "kill", "wait", "rm"],
  images: ["build", "images", "pull", "push", "tag", "rmi"],
  others: ["events", "info", "inspect", "version"],
}

/** Whether `names` are exactly the commands in `commandsByTask` and `commandsOfDocker`. */
export function areAllPlaced(names: ReadonlyArray<string>): boolean {
  const placed = [...Object.values(commandsByTask), ...Object.values(commandsOfDocker)].flat()
  return names.length === placed.length && names.every((name) => placed.includes(name))
}
