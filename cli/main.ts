#!/usr/bin/env node
// `drydock --version` loads nothing but this; every command is a module of its own, loaded when it is asked for.
import { requireCached } from "./code-cache.ts"

const args = process.argv.slice(2)
if (args.length === 1 && (args[0] === "--version" || args[0] === "-v")) {
  const { drydockVersion } = await import("../core/version.ts")
  process.stdout.write(`Drydock version ${drydockVersion}\n`)
} else if (args[0] === "compose") {
  // The cache holds the functions that its first run has called, so the most frequent commands have one each.
  const use = ["--help", "up", "down", "run", "exec"].find((word) => args.includes(word)) ?? "other"
  const script = requireCached(new URL("../bundle/compose.cjs", import.meta.url), `compose-${use}`)
  process.exitCode = await (script as typeof import("./compose/main.ts")).main(args)
} else {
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
