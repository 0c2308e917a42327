import type { Project, Service } from "../../compose/spec/types.ts"
import { bytesOf } from "../../sim/machine/files/bytes.ts"
import { type ArchiveEntry, pack } from "../../sim/machine/files/tar.ts"
import type { Cli } from "../cli.ts"
import { at } from "../client/engine-client.ts"
import { CliError } from "../errors.ts"
import type { OpenProject } from "./open.ts"

/** Writes the secrets and configs of a service that are no files of this machine into its container. */
export async function putContents(cli: Cli, opened: OpenProject, service: Service, containerId: string): Promise<void> {
  const { project } = opened
  const entries = [
    ...entriesOf(opened, "secret", project.secrets, service.secrets, "run/secrets/"),
    ...entriesOf(opened, "config", project.configs, service.configs, ""),
  ]
  if (entries.length > 0)
    await cli.engine.put(at("containers", containerId, "/archive"), { query: { path: "/" }, body: pack(entries) })
}

function entriesOf(
  { variables }: OpenProject,
  kind: "secret" | "config",
  known: Project["secrets"],
  references: Service["secrets"] = [],
  folder: string,
): ReadonlyArray<ArchiveEntry> {
  return references.flatMap(({ source = "", target = source, mode = "0444", uid = "0", gid = "0" }): ArchiveEntry[] => {
    const { file, content, environment, external } = known.get(source) ?? {}
    if (file !== undefined) return []
    if (external) throw new CliError(`unsupported external ${kind} ${source}`)
    const text = content ?? variables.get(`${kind}s.${source}`)
    if (text === undefined)
      throw new CliError(
        `environment variable ${JSON.stringify(environment ?? "")} required by ${kind} ${JSON.stringify(source)} is not set`,
      )
    const data = Buffer.from(text).toString("latin1")
    const path = target.startsWith("/") ? target.slice(1) : folder + target
    const owner = { uid: Number(uid), gid: Number(gid), mode: Number.parseInt(mode, 8), time: Date.now() }
    return [[bytesOf(path), { type: "file", data, ...owner }]]
  })
}
