import { compose } from "./compose-commands.ts"
import * as engineCommands from "./engine-commands.ts"
import { type CommandEntry, type Group, ls, named, rm } from "./table.ts"

const service: Group = {
  summary: "Manage services",
  anyManager: true,
  commands: {
    create: { summary: "Create a new service", load: () => import("./service/create.ts") },
    forward: { summary: "Forward a local port to a port of a task", load: () => import("./service/forward.ts") },
    inspect: {
      summary: "Display detailed information on one or more services",
      load: () => import("./service/inspect.ts"),
    },
    logs: {
      summary: "Fetch the logs of a service or task",
      withoutReader: "stop",
      load: () => import("./service/logs.ts"),
    },
    ls: { summary: "List services", aliases: ls, load: () => import("./service/ls.ts") },
    ps: { summary: "List the tasks of one or more services", load: () => import("./service/ps.ts") },
    rm: { summary: "Remove one or more services", aliases: rm, load: () => import("./service/rm.ts") },
    rollback: { summary: "Revert changes to a service's configuration", load: () => import("./service/rollback.ts") },
    scale: { summary: "Scale one or multiple replicated services", load: () => import("./service/scale.ts") },
    update: { summary: "Update a service", load: () => import("./service/update.ts") },
  },
}

const node: Group = {
  summary: "Manage nodes",
  anyManager: true,
  commands: {
    activate: {
      summary: "Let one or more paused or drained nodes get tasks again",
      load: () => import("./node/update.ts").then(named("activate")),
    },
    demote: {
      summary: "Demote one or more nodes from manager in the swarm",
      load: () => import("./node/update.ts").then(named("demote")),
    },
    drain: {
      summary: "Move all tasks off a node, and wait until they run elsewhere",
      load: () => import("./node/drain/command.ts"),
    },
    inspect: {
      summary: "Display detailed information on one or more nodes",
      load: () => import("./node/commands.ts").then(named("inspect")),
    },
    ls: { summary: "List nodes in the swarm", aliases: ls, load: () => import("./node/ls.ts") },
    pause: {
      summary: "Give one or more nodes no new tasks, and keep those that run",
      load: () => import("./node/update.ts").then(named("pause")),
    },
    promote: {
      summary: "Promote one or more nodes to manager in the swarm",
      load: () => import("./node/update.ts").then(named("promote")),
    },
    ps: {
      summary: "List tasks running on one or more nodes, defaults to current node",
      load: () => import("./node/commands.ts").then(named("ps")),
    },
    rm: {
      summary: "Remove one or more nodes from the swarm",
      aliases: rm,
      load: () => import("./node/commands.ts").then(named("rm")),
    },
    update: { summary: "Update a node", load: () => import("./node/update.ts").then(named("update")) },
  },
}

const swarm: Group = {
  summary: "Manage Swarm",
  commands: {
    backup: {
      summary: "Save the swarm's state to a file",
      withoutReader: "fail",
      load: () => import("./swarm/backup/backup.ts"),
    },
    ca: { summary: "Display and rotate the root CA", anyManager: true, load: () => import("./swarm/ca.ts") },
    init: { summary: "Initialize a swarm", load: () => import("./swarm/init.ts") },
    join: {
      summary: "Join a swarm as a node and/or manager",
      load: () => import("./swarm/membership.ts").then(named("join")),
    },
    "join-token": {
      summary: "Manage join tokens",
      anyManager: true,
      load: () => import("./swarm/membership.ts").then(named("joinToken")),
    },
    leave: { summary: "Leave the swarm", load: () => import("./swarm/membership.ts").then(named("leave")) },
    restore: { summary: "Restore a swarm from a backup on this host", load: () => import("./swarm/backup/restore.ts") },
    unlock: { summary: "Unlock swarm", load: () => import("./swarm/unlock.ts") },
    "unlock-key": {
      summary: "Manage the unlock key",
      anyManager: true,
      load: () => import("./swarm/update.ts").then(named("manageUnlockKey")),
    },
    update: {
      summary: "Update the swarm",
      anyManager: true,
      load: () => import("./swarm/update.ts").then(named("update")),
    },
  },
}

const task: Group = {
  summary: "Manage tasks",
  anyManager: true,
  commands: {
    inspect: {
      summary: "Display detailed information on one or more tasks",
      load: () => import("./task.ts").then(named("inspect")),
    },
    logs: {
      summary: "Fetch the logs of a task",
      withoutReader: "stop",
      load: () => import("./task.ts").then(named("logs")),
    },
    ls: { summary: "List tasks", aliases: ls, load: () => import("./task.ts").then(named("ls")) },
  },
}

const events: CommandEntry = {
  summary: "Get real time events from the server",
  withoutReader: "stop",
  load: () => import("./system/events.ts"),
}
const info = { summary: "Display system-wide information", load: () => import("./system/info.ts") }

const system: Group = {
  summary: "Manage Docker",
  commands: { events, info, prune: { summary: "Remove unused data", load: () => import("./system/prune.ts") } },
}

const stack: Group = {
  summary: "Manage stacks",
  anyManager: true,
  commands: {
    config: {
      summary: "Outputs the final config file, after doing merges and interpolations",
      load: () => import("./stack/config.ts"),
    },
    deploy: {
      summary: "Deploy a new stack or update an existing stack",
      aliases: ["up"],
      load: () => import("./stack/deploy.ts"),
    },
    diff: { summary: "Show the changes of a deployment", load: () => import("./stack/diff.ts") },
    history: { summary: "List the releases of a stack", load: () => import("./stack/history.ts") },
    logs: {
      summary: "Fetch the logs of a stack's services",
      withoutReader: "stop",
      load: () => import("./stack/logs.ts"),
    },
    ls: { summary: "List stacks", aliases: ls, load: () => import("./stack/listings.ts").then(named("ls")) },
    ps: { summary: "List the tasks in the stack", load: () => import("./stack/listings.ts").then(named("ps")) },
    rm: { summary: "Remove one or more stacks", aliases: ["remove", "down"], load: () => import("./stack/rm.ts") },
    rollback: { summary: "Return a stack to an earlier release", load: () => import("./stack/rollback.ts") },
    services: {
      summary: "List the services in the stack",
      load: () => import("./stack/listings.ts").then(named("services")),
    },
    wait: { summary: "Wait until a stack has converged, without changing it", load: () => import("./stack/wait.ts") },
  },
}

const network: Group = {
  summary: "Manage networks",
  commands: {
    create: { summary: "Create a network", load: () => import("./network/create.ts") },
    doctor: {
      summary: "Diagnose connectivity of overlay networks between nodes",
      load: () => import("./network/doctor.ts"),
    },
    inspect: {
      summary: "Display detailed information on one or more networks",
      load: () => import("./network/commands.ts").then(named("inspect")),
    },
    ls: { summary: "List networks", aliases: ls, load: () => import("./network/commands.ts").then(named("ls")) },
    prune: { summary: "Remove all unused networks", load: () => import("./network/commands.ts").then(named("prune")) },
    rm: {
      summary: "Remove one or more networks",
      aliases: rm,
      load: () => import("./network/commands.ts").then(named("rm")),
    },
  },
}

const secret: Group = {
  summary: "Manage secrets",
  anyManager: true,
  commands: {
    create: {
      summary: "Create a secret from a file or STDIN as content",
      load: () => import("./secrets-and-configs.ts").then(named("createSecret")),
    },
    inspect: {
      summary: "Display detailed information on one or more secrets",
      load: () => import("./secrets-and-configs.ts").then(named("inspectSecrets")),
    },
    ls: {
      summary: "List secrets",
      aliases: ls,
      load: () => import("./secrets-and-configs.ts").then(named("listSecrets")),
    },
    rm: {
      summary: "Remove one or more secrets",
      aliases: rm,
      load: () => import("./secrets-and-configs.ts").then(named("removeSecrets")),
    },
  },
}

const config: Group = {
  summary: "Manage configs",
  anyManager: true,
  commands: {
    create: {
      summary: "Create a config from a file or STDIN",
      load: () => import("./secrets-and-configs.ts").then(named("createConfig")),
    },
    inspect: {
      summary: "Display detailed information on one or more configs",
      load: () => import("./secrets-and-configs.ts").then(named("inspectConfigs")),
    },
    ls: {
      summary: "List configs",
      aliases: ls,
      load: () => import("./secrets-and-configs.ts").then(named("listConfigs")),
    },
    rm: {
      summary: "Remove one or more configs",
      aliases: rm,
      load: () => import("./secrets-and-configs.ts").then(named("removeConfigs")),
    },
  },
}

const machine: Group = {
  summary: "Manage real servers and simulated machines",
  usesServers: "unless-simulating",
  commands: {
    create: {
      summary: "Set up a server over ssh, or create a simulated machine",
      load: () => import("./machine/commands.ts").then(named("create")),
    },
    env: {
      summary: "Display the commands to set up the environment for the Docker client",
      load: () => import("./machine/commands.ts").then(named("env")),
    },
    crash: { summary: "Crash one or more machines", load: () => import("./machine/commands.ts").then(named("crash")) },
    cut: {
      summary: "Disconnect a machine from another one or from all",
      load: () => import("./machine/commands.ts").then(named("cut")),
    },
    fail: {
      summary: "Break something in a machine or its containers",
      load: () => import("./machine/commands.ts").then(named("fail")),
    },
    heal: { summary: "Reconnect all machines", load: () => import("./machine/commands.ts").then(named("heal")) },
    ls: { summary: "List machines", aliases: ls, load: () => import("./machine/commands.ts").then(named("ls")) },
    rm: {
      summary: "Remove one or more machines",
      aliases: rm,
      load: () => import("./machine/commands.ts").then(named("rm")),
    },
    start: {
      summary: "Start one or more stopped or crashed machines",
      load: () => import("./machine/commands.ts").then(named("start")),
    },
    stop: {
      summary: "Shut down one or more machines",
      load: () => import("./machine/commands.ts").then(named("stop")),
    },
    upgrade: {
      summary: "Upgrade Drydock on real servers, one at a time",
      load: () => import("./machine/commands.ts").then(named("upgrade")),
    },
  },
}

const raft: Group = {
  summary: "Experiment with Raft",
  commands: {
    play: { summary: "Run a Raft script", load: () => import("./raft/play.ts") },
  },
}

export const root: Group = {
  summary: "Docker Swarm that you can rehearse",
  commands: {
    capacity: {
      summary: "Show node resources and how many more tasks would fit",
      anyManager: true,
      load: () => import("./planning/capacity.ts"),
    },
    chaos: { summary: "Test Raft or whole clusters with random faults", load: () => import("./chaos/command.ts") },
    daemon: {
      summary: "Run a cluster node on this host's Docker engine",
      load: () => import("./daemon/command.ts"),
    },
    deploy: {
      summary: "Build a compose project and run it on the cluster",
      usesServers: "if-only-cluster",
      anyManager: true,
      load: () => import("./deploy/command.ts"),
    },
    down: {
      summary: "Stop and remove the cluster created by 'drydock up'",
      load: () => import("./up/down-command.ts"),
    },
    up: { summary: "Create and start a local cluster", load: () => import("./up/command.ts") },
    explain: {
      summary: "Explain the placement of tasks",
      anyManager: true,
      load: () => import("./planning/explain.ts"),
    },
    why: {
      summary: "Show what is wrong, and why tasks were restarted or moved",
      anyManager: true,
      load: () => import("./history/why.ts"),
    },
    history: {
      summary: "List deploys, failures, elections and node events",
      anyManager: true,
      load: () => import("./history/history.ts"),
    },
    backup: {
      summary: "Save the swarm's state and its services' data to a folder",
      anyManager: true,
      load: () => import("./backup/backup.ts"),
    },
    restore: {
      summary: "Bring back the data of a backup",
      anyManager: true,
      load: () => import("./backup/restore.ts"),
    },
    rebalance: {
      summary: "Move tasks to less busy nodes",
      anyManager: true,
      load: () => import("./planning/rebalance.ts"),
    },
    rehearse: {
      summary: "Test a stack against failures and suggest fixes",
      load: () => import("./rehearse/command.ts"),
    },
    migrate: {
      summary: "Move a Docker swarm or a compose project to Drydock",
      load: () => import("./migrate/command.ts"),
    },
    snapshot: {
      summary: "Export a swarm without its secrets, for rehearsals",
      withoutReader: "fail",
      load: () => import("./system/snapshot.ts"),
    },
    sim: { summary: "Run a simulated cluster", withoutReader: "stop", load: () => import("./sim/command.ts") },
    watch: { summary: "Show a live view of a cluster", withoutReader: "stop", load: () => import("./system/watch.ts") },
    compose,
    config,
    container: engineCommands.container,
    image: engineCommands.image,
    machine,
    network,
    node,
    raft,
    secret,
    service,
    stack,
    swarm,
    system,
    task,
    volume: engineCommands.volume,
    completion: {
      summary: "Generate the autocompletion script for the specified shell",
      load: async () => ({ command: (await import("./system/completion.ts")).completionOf(root) }),
    },
    "install-plugins": {
      summary: "Add 'rehearse' and 'drydock' to the docker command",
      load: () => import("./docker-plugin/install.ts"),
    },
    build: engineCommands.build,
    cp: engineCommands.cp,
    events,
    exec: engineCommands.exec,
    images: engineCommands.images,
    info,
    inspect: { summary: "Return low-level information on Docker objects", load: () => import("./system/inspect.ts") },
    kill: engineCommands.kill,
    logs: engineCommands.logs,
    ps: engineCommands.ps,
    pull: engineCommands.pull,
    push: engineCommands.push,
    restart: engineCommands.restart,
    rm: engineCommands.rm,
    rmi: engineCommands.rmi,
    run: engineCommands.run,
    start: engineCommands.start,
    stats: engineCommands.stats,
    stop: engineCommands.stop,
    tag: engineCommands.tag,
    wait: engineCommands.wait,
    version: { summary: "Show the version information", load: () => import("./system/version.ts") },
  },
}
