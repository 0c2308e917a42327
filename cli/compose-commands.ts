import { type Group, named } from "./table.ts"

export const compose: Group = {
  summary: "Run projects of the Compose Specification on one engine, or operate a deployed one",
  options: async () => (await import("./compose/project.ts")).projectFlags,
  commands: {
    attach: {
      summary: "Attach local standard input, output, and error streams to a service's running container",
      withoutReader: "fail",
      load: () => import("./compose/commands/exec.ts").then(named("attach")),
    },
    build: {
      summary: "Build or rebuild services",
      load: () => import("./compose/commands/images.ts").then(named("build")),
    },
    commit: {
      summary: "Create a new image from a service container's changes",
      load: () => import("./compose/commands/copy.ts").then(named("commit")),
    },
    config: {
      summary: "Parse, resolve and render compose file in canonical format",
      aliases: ["convert"],
      load: () => import("./compose/commands/config.ts").then(named("config")),
    },
    cp: {
      summary: "Copy files/folders between a service container and the local filesystem",
      withoutReader: "fail",
      load: () => import("./compose/commands/copy.ts").then(named("cp")),
    },
    create: {
      summary: "Creates containers for a service",
      load: () => import("./compose/commands/up.ts").then(named("create")),
    },
    down: {
      summary: "Stop and remove containers, networks",
      load: () => import("./compose/commands/down.ts").then(named("down")),
    },
    events: {
      summary: "Receive real time events from containers",
      withoutReader: "stop",
      load: () => import("./compose/commands/logs.ts").then(named("events")),
    },
    exec: {
      summary: "Execute a command in a running container",
      withoutReader: "fail",
      load: () => import("./compose/commands/exec.ts").then(named("exec")),
    },
    export: {
      summary: "Export a service container's filesystem as a tar archive",
      withoutReader: "fail",
      load: () => import("./compose/commands/copy.ts").then(named("exportFiles")),
    },
    images: {
      summary: "List images used by the created containers",
      load: () => import("./compose/commands/list.ts").then(named("images")),
    },
    kill: {
      summary: "Force stop service containers",
      load: () => import("./compose/commands/lifecycle.ts").then(named("kill")),
    },
    logs: {
      summary: "View output from containers",
      withoutReader: "stop",
      load: () => import("./compose/commands/logs.ts").then(named("logs")),
    },
    ls: {
      summary: "List running compose projects",
      load: () => import("./compose/commands/list.ts").then(named("ls")),
    },
    pause: { summary: "Pause services", load: () => import("./compose/commands/lifecycle.ts").then(named("pause")) },
    port: {
      summary: "Print the public port for a port binding",
      load: () => import("./compose/commands/ps.ts").then(named("port")),
    },
    ps: { summary: "List containers", load: () => import("./compose/commands/ps.ts").then(named("ps")) },
    pull: { summary: "Pull service images", load: () => import("./compose/commands/images.ts").then(named("pull")) },
    push: { summary: "Push service images", load: () => import("./compose/commands/images.ts").then(named("push")) },
    restart: {
      summary: "Restart service containers",
      load: () => import("./compose/commands/lifecycle.ts").then(named("restart")),
    },
    rm: {
      summary: "Removes stopped service containers",
      load: () => import("./compose/commands/down.ts").then(named("rm")),
    },
    run: {
      summary: "Run a one-off command on a service",
      withoutReader: "fail",
      load: () => import("./compose/commands/run.ts").then(named("run")),
    },
    scale: { summary: "Scale services", load: () => import("./compose/commands/up.ts").then(named("scale")) },
    start: { summary: "Start services", load: () => import("./compose/commands/lifecycle.ts").then(named("start")) },
    stats: {
      summary: "Display a live stream of container(s) resource usage statistics",
      withoutReader: "stop",
      load: () => import("./compose/commands/ps.ts").then(named("stats")),
    },
    stop: { summary: "Stop services", load: () => import("./compose/commands/lifecycle.ts").then(named("stop")) },
    top: {
      summary: "Display the running processes",
      load: () => import("./compose/commands/ps.ts").then(named("top")),
    },
    unpause: {
      summary: "Unpause services",
      load: () => import("./compose/commands/lifecycle.ts").then(named("unpause")),
    },
    up: {
      summary: "Create and start containers",
      withoutReader: "fail",
      load: () => import("./compose/commands/up.ts").then(named("up")),
    },
    version: {
      summary: "Show the version information",
      load: () => import("./compose/commands/list.ts").then(named("version")),
    },
    volumes: { summary: "List volumes", load: () => import("./compose/commands/list.ts").then(named("volumes")) },
    wait: {
      summary: "Block until containers of all (or specified) services stop.",
      load: () => import("./compose/commands/down.ts").then(named("wait")),
    },
    watch: {
      summary: "Watch build context for service and rebuild/refresh containers when files are updated",
      withoutReader: "fail",
      load: () => import("./compose/commands/up.ts").then(named("watch")),
    },
  },
  onlyDocker: {
    bridge: "converts the same files for Kubernetes",
    publish: "puts the same files into a registry",
  },
}
