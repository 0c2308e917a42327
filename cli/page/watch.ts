import { existsSync } from "node:fs"
import { join } from "node:path"
import { fileURLToPath } from "node:url"
import { addressOf, exactHost, lazyAddress } from "../../client/connection/address.ts"
import { CliError } from "../../client/errors.ts"
import { buildInClone } from "../../core/platform/clone.ts"
import { digestOf } from "../../sim/session/digest.ts"
import type { Run } from "../../sim/session/run.ts"
import type { Cli } from "../cli.ts"
import { connectScreen } from "../watch/connection.ts"
import { playable, recordingIn } from "../watch/replay.ts"
import { type ClusterSource, serveCluster } from "./server.ts"

/** Serves the page for the cluster, or for a recording, until the user interrupts. */
export async function watchInPage(cli: Cli, replay: string, port = 0): Promise<void> {
  const folder = fileURLToPath(new URL("../../web", import.meta.url))
  buildInClone("page")
  if (!existsSync(join(folder, "index.html"))) throw new CliError("the page is not built yet: npm run web:build")
  const run = replay === "" ? undefined : await runIn(replay)
  const cluster = await clusterAt(cli)
  const page = await serveCluster(folder, cluster, port, run).catch((error: Error) => {
    throw new CliError(`cannot serve the page: ${error.message}`)
  })
  cli.out(`${page.url}\n`)
  await new Promise<void>((resolve) => cli.onInterrupt(resolve))
  page.close()
  cluster.close()
}

/** Returns the cluster that the page shows. Throws if the address is malformed. Connects only when the page asks. */
export async function clusterAt(cli: Pick<Cli, "host" | "others" | "tls">): Promise<ClusterSource & { close(): void }> {
  const { managers, status } = connectScreen(cli)
  for (const host of managers.named) await addressOf(exactHost(host), cli.tls)
  // Resolve each address only once, because an SSH address keeps its connections open.
  const named = managers.named.map((host) => lazyAddress(host, cli.tls))
  return {
    address: async () => named[managers.named.indexOf(managers.host)]?.() ?? addressOf(managers.host, cli.tls),
    status,
    close: () => managers.close(),
  }
}

async function runIn(path: string): Promise<Run> {
  const { recording, replay } = await playable(path, recordingIn(path))
  const { options, entries, end } = recording
  return { options, entries, end: { ...end, digest: digestOf(replay.session.cluster) } }
}
