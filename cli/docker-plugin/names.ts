/** The plugins of the docker command: `docker drydock COMMAND`, and `docker rehearse` for `drydock rehearse`. */
export const pluginNames = ["drydock", "rehearse"] as const

export type PluginName = (typeof pluginNames)[number]

/**
 * The path that this program was called by, with links unresolved. The archive's launcher passes its own instead of
 * Node's.
 */
export const calledAs = (): string =>
  /(^|\/)(drydock|docker-\w+)$/.test(process.argv0) ? process.argv0 : (process.argv[1] ?? "")

/** The plugin that a path stands for. Plugins are links to the command, which recognises them by their names. */
export const pluginAt = (path: string): PluginName | undefined =>
  pluginNames.find((name) => path.endsWith(`/docker-${name}`))
