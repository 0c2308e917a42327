import { type CommandEntry, type Group, ls, named } from "./table.ts"

// Docker's commands for one host: containers, images and volumes.

const leaf = {
  build: { summary: "Build an image from a Dockerfile", load: () => import("./image/build.ts") },
  cp: {
    summary: "Copy files/folders between a container and the local filesystem",
    withoutReader: "fail",
    load: () => import("./container/cp.ts"),
  },
  push: { summary: "Upload an image to a registry", load: () => import("./image/push.ts").then(named("push")) },
  run: {
    summary: "Create and run a new container from an image",
    withoutReader: "fail",
    load: () => import("./container/run.ts"),
  },
  tag: {
    summary: "Create a tag TARGET_IMAGE that refers to SOURCE_IMAGE",
    load: () => import("./image/push.ts").then(named("tag")),
  },
  exec: {
    summary: "Execute a command in a container, or in a task on any node",
    withoutReader: "fail",
    load: () => import("./container/exec.ts"),
  },
  stats: {
    summary: "Display the resource usage of containers, and of tasks on any node",
    withoutReader: "stop",
    load: () => import("./container/cluster-stats.ts"),
  },
  ps: { summary: "List containers", load: () => import("./container/ls.ts") },
  inspect: {
    summary: "Display detailed information on one or more containers",
    load: () => import("./container/inspect.ts"),
  },
  kill: {
    summary: "Kill one or more running containers",
    load: () => import("./container/lifecycle.ts").then(named("kill")),
  },
  logs: { summary: "Fetch the logs of a container", withoutReader: "stop", load: () => import("./container/logs.ts") },
  restart: {
    summary: "Restart one or more containers",
    load: () => import("./container/lifecycle.ts").then(named("restart")),
  },
  rm: { summary: "Remove one or more containers", load: () => import("./container/lifecycle.ts").then(named("rm")) },
  start: {
    summary: "Start one or more stopped containers",
    withoutReader: "fail",
    load: () => import("./container/lifecycle.ts").then(named("start")),
  },
  stop: {
    summary: "Stop one or more running containers",
    load: () => import("./container/lifecycle.ts").then(named("stop")),
  },
  wait: {
    summary: "Block until one or more containers stop, then print their exit codes",
    load: () => import("./container/lifecycle.ts").then(named("wait")),
  },
  images: { summary: "List images", load: () => import("./image/commands.ts").then(named("ls")) },
  pull: { summary: "Download an image from a registry", load: () => import("./image/pull.ts") },
  rmi: { summary: "Remove one or more images", load: () => import("./image/commands.ts").then(named("rm")) },
} satisfies Record<string, CommandEntry>

export const container: Group = {
  summary: "Manage containers",
  commands: {
    cp: leaf.cp,
    exec: leaf.exec,
    inspect: leaf.inspect,
    kill: leaf.kill,
    logs: leaf.logs,
    ls: { ...leaf.ps, aliases: ["ps", "list"] },
    prune: { summary: "Remove all stopped containers", load: () => import("./container/prune.ts") },
    restart: leaf.restart,
    rm: { ...leaf.rm, aliases: ["remove"] },
    run: leaf.run,
    start: leaf.start,
    stats: leaf.stats,
    stop: leaf.stop,
    wait: leaf.wait,
  },
}

export const image: Group = {
  summary: "Manage images",
  commands: {
    build: leaf.build,
    inspect: {
      summary: "Display detailed information on one or more images",
      load: () => import("./image/commands.ts").then(named("inspect")),
    },
    ls: { ...leaf.images, aliases: ls },
    prune: { summary: "Remove unused images", load: () => import("./image/commands.ts").then(named("prune")) },
    pull: leaf.pull,
    push: leaf.push,
    rm: { ...leaf.rmi, aliases: ["rmi", "remove"] },
    tag: leaf.tag,
  },
}

export const volume: Group = {
  summary: "Manage volumes",
  commands: {
    create: { summary: "Create a volume", load: () => import("./volume/create.ts") },
    default: {
      summary: "Show or set the policy of volumes without a label",
      load: () => import("./volume/default.ts"),
    },
    export: {
      summary: "Write a volume's data to a tar archive",
      withoutReader: "fail",
      load: () => import("./volume/archive/export.ts"),
    },
    import: { summary: "Replace a volume's data with a tar archive", load: () => import("./volume/archive/import.ts") },
    inspect: {
      summary: "Display detailed information on one or more volumes",
      load: () => import("./volume/inspect.ts"),
    },
    ls: { summary: "List volumes", aliases: ls, load: () => import("./volume/ls.ts") },
    move: { summary: "Move a volume and its tasks to another node", load: () => import("./volume/move.ts") },
    prune: { summary: "Remove unused local volumes", load: () => import("./volume/prune.ts") },
    rm: { summary: "Remove one or more volumes", aliases: ["remove"], load: () => import("./volume/rm.ts") },
    use: { summary: "Make a node's copy of a volume its home", load: () => import("./volume/use.ts") },
  },
}

/** Docker's commands without a group. */
export const {
  build,
  cp,
  push,
  run,
  tag,
  exec,
  stats,
  ps,
  kill,
  logs,
  restart,
  rm,
  start,
  stop,
  wait,
  images,
  pull,
  rmi,
} = leaf
