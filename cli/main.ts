#!/usr/bin/env node
// `drydock --version` loads only the version. Every command is a module of its own, which is loaded on demand.
const args = process.argv.slice(2)
if (args.length === 1 && (args[0] === "--version" || args[0] === "-v")) {
  const { drydockVersion } = await import("../core/version.ts")
  process.stdout.write(`Drydock version ${drydockVersion}\n`)
} else {
  // The daemon does not use the code cache: Node holds it in memory until the process exits.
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
