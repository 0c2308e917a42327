#!/usr/bin/env node
// `drydock --version` loads nothing but this; every command is a module of its own, loaded when it is asked for.
const args = process.argv.slice(2)
if (args.length === 1 && (args[0] === "--version" || args[0] === "-v")) {
  const { drydockVersion } = await import("../core/version.ts")
  process.stdout.write(`Drydock version ${drydockVersion}\n`)
} else {
  // Node holds the cache in memory until the process exits, which a daemon rarely does.
  if (args[0] !== "daemon") (await import("./code-cache.ts")).useCodeCache(process.env)
  const { main } = await import("./run.ts")
  const { endWithNpm, endWithOutput, processContext } = await import("./process.ts")
  const { calledAs, pluginAt } = await import("./docker-plugin/names.ts")
  const plugin = pluginAt(calledAs())
  endWithNpm()
  endWithOutput()
  process.exitCode = plugin
    ? await (await import("./docker-plugin/protocol.ts")).runPlugin(plugin, args, processContext)
    : await main(args, processContext)
}
