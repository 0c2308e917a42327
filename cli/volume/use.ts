import * as api from "../../client/api/index.ts"
import { at } from "../../client/engine-client.ts"
import { CliError } from "../../client/errors.ts"
import { needing } from "../../client/missing-routes.ts"
import { nodeReference } from "../../client/node-reference.ts"
import { awaitImport, describeAside, findVolume } from "../../client/volumes.ts"
import { cleanPath } from "../../core/go/path.ts"
import { isFolderName } from "../../core/model/data/folders.ts"
import { nodeName } from "../../core/model/node.ts"
import { shownLine } from "../../core/shown-text.ts"
import type { ShownHolder } from "../../scheduler/folders/network-advice.ts"
import type { ShownVolume } from "../../scheduler/volumes/view.ts"
import { bool } from "../args/flag.ts"
import { command as define, exactly } from "../command.ts"
import { confirmed } from "../confirm.ts"
import { ago } from "../format/human.ts"

export const command = define({
  usage: "[OPTIONS] VOLUME NODE",
  arity: exactly(2),
  flags: {
    empty: bool("Start with an empty volume on that node, and set its copy aside"),
    force: bool("Do not prompt for confirmation", { short: "f" }),
  },
  examples: [
    ["drydock volume use shop_data worker1", "Use the copy on worker1 after the node with the data was lost"],
    ["drydock volume use --empty shop_data worker2", "Abandon the data, and start empty on worker2"],
    ["drydock volume use /srv/db worker2", "Accept the bind mount's folder on worker2 as it is, even if it is empty"],
  ],
  async run(cli, { flags, args: [name = "", reference = ""] }) {
    const { Volumes, Holders = [] } = await needing("volumes", api.listClusterVolumes(cli.engine, { query: { name } }))
    const [volume] = Volumes
    const node = await api.inspectNode(cli.engine, await nodeReference(cli.engine, reference))
    const host = nodeName(node)
    const holders = Holders.filter(({ Data }) =>
      [name, volume?.HostFolder].some((given) => given && cleanPath(given) === Data),
    )
    const isShare = holders.some(({ Data }) => !isFolderName(Data))
    const warning = [
      ...holders.filter(({ IsLost }) => IsLost).map(powerOffWarning),
      ...(volume && !isShare ? consequences(volume, host, flags.empty, cli.now()) : []),
    ]
      .map(shownLine)
      .join("\n")
    if (warning && !flags.force && !(await confirmed(cli, warning))) throw new CliError("Nothing was changed.")
    const query = { node: node.ID, empty: flags.empty ? 1 : undefined }
    if (isFolderName(name)) {
      await needing("folders", cli.engine.post("/drydock/folders/use", { query: { ...query, path: name } }))
      if (warning && flags.force) cli.err(`${warning}\n`)
      return cli.out(`${shownLine(`${name} on ${host} is accepted as it is. Nothing was copied or deleted`)}\n`)
    }
    await cli.engine.post(at("drydock/volumes", name, "/use"), { query })

    // With --empty, the node may have a copy to set aside first.
    const after = flags.empty ? await findVolume(cli, name) : undefined
    const id = (after?.Import ?? after?.LastImport)?.ID
    const aside = id && id !== volume?.LastImport?.ID ? describeAside(await awaitImport(cli, name, id)) : []
    const result = isShare ? `The database of ${name} may now start on ${host}` : `The home of ${name} is now ${host}`
    for (const line of [result, ...aside]) cli.out(`${shownLine(line)}\n`)
    if (warning && flags.force) cli.err(`${warning}\n`)
  },
})

export const powerOffWarning = ({ Service, Node, Data }: ShownHolder): string =>
  `${Service} may still run on ${Node}, and a second server on ${Data} would destroy its data. Power ${Node} off first.`

/** Says what using this node's copy gives up. Empty if the cluster will refuse, or if nothing is given up. */
export function consequences(volume: ShownVolume, host: string, isEmpty: boolean, now: number): Array<string> {
  const { Name, Home, Copies, Policy, IsUnconfirmed, IsMissing, Status } = volume
  const copy = Copies.find(({ Node }) => Node === host)
  if (Policy === "per-node" && isEmpty) return []
  // For an unconfirmed volume, show its status, which has the nodes' own answers. The record's ages are from before the
  // recovery.
  if (IsUnconfirmed && !isEmpty) return [`${Name}: ${Status}.`, `Tasks will use the copy on ${host}. The others stay.`]
  if (Home === host && !isEmpty)
    return IsMissing ? [`${host} has lost the data of ${Name}. Tasks will use whatever has that name there now.`] : []
  const left =
    Home === undefined || Home === host ? [] : [`What was written on ${Home} stays there, and is not copied.`]
  if (isEmpty) return [`Tasks will start with an empty volume ${Name} on ${host}.`, ...left]
  const otherwise = Policy === "per-node" ? "start empty" : "wait"
  if (copy === undefined)
    return [`The cluster knows of no volume ${Name} on ${host}. If there is none, tasks will ${otherwise}.`, ...left]
  if (copy.Kind === "foreign") return [`${host} has a volume ${Name} of unknown age.`, ...left]
  return [`The copy of ${Name} on ${host} is from ${copy.AsOf} (${ago(copy.AsOf, now)}).`, ...left]
}
