import type { Command } from "../../cli/command.ts"
import { root } from "../../cli/commands.ts"
import { build } from "../../cli/engine-commands.ts"
import { type CommandEntry, type Group, isGroup, named } from "../../cli/table.ts"

const containers = () => import("./container-tools.ts")
const contexts = () => import("./contexts.ts")
const images = () => import("./images.ts")
const networks = () => import("./networks.ts")
const plugins = () => import("./plugins.ts")
const registries = () => import("./registries.ts")

const entry = <N extends string>(
  module: () => Promise<Readonly<Record<N, Command>>>,
  name: N,
  summary: string,
): CommandEntry => ({ summary, load: () => module().then(named(name)) })

/** Drydock's commands, and those that it leaves to Docker's CLI elsewhere: a page has none. */
export function commandsOf(): Group {
  const container = {
    attach: entry(containers, "attach", "Attach the terminal to a running container"),
    commit: entry(containers, "commit", "Create an image from a container's changes"),
    create: entry(containers, "create", "Create a container"),
    diff: entry(containers, "diff", "List the files that a container has changed"),
    export: entry(images, "exportFiles", "Write a container's files to an archive"),
    pause: entry(containers, "pause", "Freeze the processes of containers"),
    port: entry(containers, "port", "List a container's published ports"),
    rename: entry(containers, "rename", "Rename a container"),
    stats: entry(() => import("../../cli/container/stats.ts"), "engineStats", "Show the resources that containers use"),
    top: entry(containers, "top", "List a container's processes"),
    unpause: entry(containers, "unpause", "Unpause containers"),
    update: entry(containers, "update", "Change the limits or the restart policy of containers"),
  }
  const image = {
    history: entry(images, "history", "List the layers of an image"),
    import: entry(images, "importFiles", "Create an image from the files in an archive"),
    load: entry(images, "load", "Load images from an archive"),
    save: entry(images, "save", "Save an image to an archive"),
  }
  const network = {
    connect: entry(networks, "connect", "Connect a container to a network"),
    disconnect: entry(networks, "disconnect", "Disconnect a container from a network"),
  }
  const plugin = {
    disable: entry(plugins, "disable", "Disable a plugin"),
    enable: entry(plugins, "enable", "Enable a plugin"),
    inspect: entry(plugins, "inspect", "Display detailed information on plugins"),
    install: entry(plugins, "install", "Install a plugin"),
    ls: entry(plugins, "ls", "List plugins"),
    rm: entry(plugins, "rm", "Remove plugins"),
    set: entry(plugins, "set", "Change a plugin's settings"),
  }
  const context = {
    ls: entry(contexts, "ls", "List contexts"),
    show: entry(contexts, "show", "Print the name of the current context"),
  }
  const system = { df: entry(() => import("./disk-usage.ts"), "df", "Show disk usage") }
  const prune = entry(images, "pruneCache", "Remove build cache")
  const builder = { summary: "Build images", commands: { build, prune } }
  const others = {
    builder,
    buildx: builder,
    context: { summary: "Show which host commands go to", commands: context },
    login: entry(registries, "login", "Log in to a registry"),
    logout: entry(registries, "logout", "Log out of a registry"),
    plugin: { summary: "Manage plugins", commands: plugin },
    search: entry(registries, "search", "Search for images"),
  }
  const groups = Object.entries({ container, image, network, system }).map(([name, more]) => {
    const own = root.commands[name]
    return [name, extended(own && isGroup(own) ? own : { summary: name, commands: {} }, more)]
  })
  return extended(root, { ...container, ...image, ...others, ...Object.fromEntries(groups) })
}

const extended = (group: Group, more: Group["commands"]): Group => ({
  ...group,
  commands: Object.fromEntries(Object.entries({ ...group.commands, ...more }).sort(([a], [b]) => a.localeCompare(b))),
})
