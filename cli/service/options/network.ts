import * as Result from "effect/Result"
import * as api from "../../../client/api/index.ts"
import type { Engine } from "../../../client/engine-client.ts"
import type { NetworkAttachmentConfig } from "../../../core/model/index.ts"
import { csvFields, cut, isLongSyntax } from "./key-value.ts"

/** Parses --network: a name, or `name=,alias=,driver-opt=`. `Target` is the name as given. */
export function parseNetwork(text: string): Result.Result<NetworkAttachmentConfig, string> {
  if (!isLongSyntax(text)) return Result.succeed({ Target: text })
  let target = ""
  const aliases: string[] = []
  const driverOpts: Record<string, string> = {}
  for (const field of csvFields(text)) {
    const [key, value] = cut(field.toLowerCase()).map((part) => part.trim())
    if (!field.includes("=") || key === undefined || key === "") return Result.fail(`invalid field ${field}`)
    if (key === "name") target = value ?? ""
    else if (key === "alias") aliases.push(value ?? "")
    else if (key === "driver-opt") {
      const [name, option] = cut(value ?? "")
      if (name === "" || value?.includes("=") !== true)
        return Result.fail("invalid key value pair format in driver options")
      driverOpts[name] = option
    } else return Result.fail(`invalid field key ${key}`)
  }
  if (target === "") return Result.fail("network name/id is not specified")
  return Result.succeed({
    Target: target,
    ...(aliases.length > 0 && { Aliases: aliases }),
    ...(Object.keys(driverOpts).length > 0 && { DriverOpts: driverOpts }),
  })
}

/** ID of a swarm network by name. */
export async function networkId(engine: Engine, nameOrId: string): Promise<string> {
  const network = await api.inspectNetwork(engine, nameOrId, { query: { scope: "swarm" } })
  return network.Id
}

/** Attachments with network IDs in place of names, sorted by ID. */
export async function resolveNetworks(
  engine: Engine,
  attachments: ReadonlyArray<NetworkAttachmentConfig>,
): Promise<ReadonlyArray<NetworkAttachmentConfig>> {
  const resolved: NetworkAttachmentConfig[] = []
  for (const attachment of attachments) {
    resolved.push({ ...attachment, Target: await networkId(engine, attachment.Target ?? "") })
  }
  return resolved.sort((a, b) => ((a.Target ?? "") < (b.Target ?? "") ? -1 : 1))
}
