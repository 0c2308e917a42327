import type { Readable } from "node:stream"
import * as api from "../../client/api/index.ts"
import { CliError, isTemporary, isUnknownRoute } from "../../client/errors.ts"
import { shownLine } from "../../core/shown-text.ts"
import type { ShownVolume } from "../../scheduler/volumes/view.ts"
import type { Cli } from "../cli.ts"
import { findVolume } from "./cluster.ts"

const poll_ms = 250
/** Requests that may fail in a row, as during an election. */
const failures_max = 40

export const needingArchives = <A>(request: Promise<A>): Promise<A> =>
  request.catch((error: unknown) => {
    if (!isUnknownRoute(error)) throw error
    throw new CliError("this host cannot export or import volumes: that needs a manager with Drydock 0.6.0 or later")
  })

/** Replaces a volume's data. Returns the lines that say where it is now, and where the old data is. */
export async function importArchive(cli: Cli, name: string, body: Readable, node?: string): Promise<string> {
  // A refusal comes before the upload.
  const { NodeID } = await needingArchives(api.importVolume(cli.engine, name, { query: { node, dryRun: 1 } }))
  const before = await findVolume(cli, name)
  const { ID, Node } = await api.importVolume(cli.engine, name, { query: { node: NodeID }, body })
  const volume = await awaitImport(cli, name, ID)

  const lines = [`Imported ${name} on ${Node}.`, ...describeAside(volume)]
  if (volume.Copies.some((copy) => copy.Node === before?.Home))
    lines.push(`The copy on ${before?.Home} is kept until you remove it there.`)
  if (before?.Policy !== volume.Policy)
    lines.push(`Its policy is ${volume.Policy}, so its tasks run where the data is.`)
  lines.push(...volume.Services.map((service) => `To check its service: drydock service ps ${service}`))
  return `${lines.map(shownLine).join("\n")}\n`
}

export const describeAside = ({ LastImport }: ShownVolume): ReadonlyArray<string> =>
  LastImport?.SetAside ? [`The files that were there are now in the volume ${LastImport.SetAside}.`] : []

/** Waits until the leader has ended an import, and throws if it has failed. The import does not need this client. */
export async function awaitImport(cli: Cli, name: string, id: string): Promise<ShownVolume> {
  for (let failures = 0; ; await cli.sleep(poll_ms)) {
    let volume: ShownVolume | undefined
    try {
      volume = await findVolume(cli, name)
      failures = 0
    } catch (error) {
      if (isTemporary(error) && ++failures < failures_max) continue
      throw error
    }

    const { Import, LastImport } = volume ?? {}
    if (Import?.ID === id && Import.IsStuck)
      throw new CliError(shownLine(`${Import.To} is down. The data of ${name} is replaced when it is back`))
    if (Import?.ID === id) continue
    if (volume && LastImport?.ID === id && LastImport.Error === undefined) return volume
    // The cluster forgets a volume that has never had a home, and the error with it.
    const advice = volume
      ? "see 'drydock volume ls --cluster'"
      : "check that its node is up, and that the volume there has no running container, driver or options"
    const reason = LastImport?.ID === id ? LastImport.Error : advice
    throw new CliError(shownLine(`The data of ${name} was not replaced: ${reason}`))
  }
}
