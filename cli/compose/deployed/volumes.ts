// The volumes that `down -v` removes, on all nodes.

import * as api from "../../../client/api/index.ts"
import { at } from "../../../client/engine-client.ts"
import { CliError, ResponseError } from "../../../client/errors.ts"
import { limitAfter, outlastingElections, poll } from "../../../client/poll.ts"
import type { Node, Service } from "../../../client/types.ts"
import type { Mount } from "../../../core/model/container-spec.ts"
import { namedVolumesOf } from "../../../core/model/mounts.ts"
import { stackNameOf } from "../../../core/model/stack.ts"
import type { NodeVolume } from "../../../nodes/protocol/node-volumes.ts"
import { isProjectFolder } from "../../../scheduler/data/outside.ts"
import type { Cli } from "../../cli.ts"
import { type Deployed, declaredVolumes, pathsByVolume } from "./find.ts"

/**
 * How long to wait for volumes to be removed. Containers are removed a little after their tasks have ended, and nodes
 * then report the removal of a volume.
 */
const settle_ms = 30_000

interface Survey {
  readonly copies: ReadonlyArray<NodeVolume & { readonly node: Node }>
  /** The errors of the nodes that have not answered. */
  readonly errors: ReadonlyArray<string>
}

/**
 * Lists the volumes of all nodes. `waiter` is used for the nodes that are up, which need a moment to reconnect after a
 * restart or an election.
 */
async function survey(cli: Cli, waiter: Cli = cli): Promise<Survey> {
  const copies: Array<Survey["copies"][number]> = []
  const errors: Array<string> = []
  for (const node of await api.listNodes(waiter.engine)) {
    const { engine } = node.Status.State === "ready" || node.Status.State === "unknown" ? waiter : cli
    try {
      copies.push(...(await api.listNodeVolumes(engine, node.ID)).map((volume) => ({ ...volume, node })))
    } catch (error) {
      if (!(error instanceof ResponseError)) throw error
      errors.push(error.message)
    }
  }
  return { copies, errors }
}

const volumeMounts = (services: ReadonlyArray<Service>): ReadonlyArray<Mount> =>
  services.flatMap(({ Spec }) => namedVolumesOf(Spec))

/** The stack's volumes that only `leaving` services use. With `isWhole`, also those that no service uses any more. */
export async function findVolumes(
  cli: Cli,
  { stack, opened }: Deployed,
  leaving: ReadonlyArray<Service>,
  isWhole: boolean,
): Promise<ReadonlyArray<string>> {
  const { copies, errors } = await survey(cli)
  const { Volumes: records } = await api.listClusterVolumes(cli.engine)
  const staying = (await api.listServices(cli.engine)).filter(({ ID }) => !leaving.some((service) => service.ID === ID))
  const uses = (service: Service, name: string): boolean =>
    volumeMounts([service]).some(({ Source }) => Source === name) ||
    records.some(({ Name, Services }) => Name === name && Services.includes(service.Spec.Name))

  // The stack's label tells its own volumes from external ones, because a deploy labels the mounts of all but those.
  const mounted = (isOwn: boolean): ReadonlyArray<string> =>
    volumeMounts(leaving).flatMap(({ Source = "", VolumeOptions = {} }) =>
      (stackNameOf(VolumeOptions) === stack) === isOwn ? Source : [],
    )
  const named = [...declaredVolumes(opened), ...mounted(true)]
  const external = [...declaredVolumes(opened, true), ...mounted(false)]
  const own = [...copies, ...records].filter(({ Name, Stack }) => Stack === stack || named.includes(Name))

  const doomed: Array<string> = []
  for (const name of new Set(own.map(({ Name }) => Name))) {
    if (external.includes(name) || !(isWhole || leaving.some((service) => uses(service, name)))) continue
    const owner = copies.find(({ Name, Stack = stack }) => Name === name && Stack !== stack)?.Stack
    const sharer = staying.find((service) => uses(service, name))?.Spec.Name ?? owner
    if (sharer === undefined) doomed.push(name)
    else cli.err(`Keeping volume ${name}, which is shared with ${sharer}\n`)
  }
  if (doomed.length === 0) for (const error of errors) cli.err(`Some volumes may be left: ${error}\n`)
  return doomed.sort()
}

/** Those of these volumes that stand for folders of the project, each with its path if that is known. */
export async function foldersAmong(
  cli: Cli,
  { opened }: Deployed,
  names: ReadonlyArray<string>,
): Promise<ReadonlyMap<string, string>> {
  const paths = pathsByVolume(opened)
  const records = names.length > 0 ? (await api.listClusterVolumes(cli.engine)).Volumes : []
  const folders = new Map<string, string>()
  for (const name of names) {
    const record = records.find(({ Name }) => Name === name)
    const path = paths.get(record?.Origin?.Kind === "path" ? record.Origin.Path : name)
    if (path || (record && isProjectFolder(record))) folders.set(name, path ?? record?.ProjectPath ?? name)
  }
  return folders
}

export async function removeVolumes(plain: Cli, names: ReadonlyArray<string>): Promise<void> {
  const cli = outlastingElections(plain)
  const { copies, errors } = await survey(plain, cli)
  const failures = [...errors]
  for (const { Name, node } of copies.filter(({ Name }) => names.includes(Name))) {
    cli.out(`Removing volume ${Name} on ${node.Description.Hostname}\n`)
    try {
      await removeCopy(cli, node.ID, Name)
    } catch (error) {
      if (!(error instanceof ResponseError)) throw error
      failures.push(error.message)
    }
  }
  if (failures.length > 0)
    throw new CliError([...failures, "Some volumes may be left. Run this command again to remove them"].join("\n"))

  const nodes = await api.listNodes(cli.engine)
  for (const { Name, HomeID } of (await api.listClusterVolumes(cli.engine)).Volumes) {
    if (!names.includes(Name) || HomeID === undefined || nodes.some(({ ID }) => ID === HomeID)) continue
    cli.out(`Forgetting volume ${Name}, whose node was removed\n`)
    await cli.engine.post(at("drydock/volumes", Name, "/forget"))
  }

  // The next deploy must not wait for data that the managers still have on record.
  const areGone = async () =>
    (await api.listClusterVolumes(cli.engine)).Volumes.every(({ Name }) => !names.includes(Name)) || undefined
  if (!(await poll(cli, areGone, { limit: limitAfter(cli, settle_ms) })))
    cli.err("The managers still list some of these volumes: see 'drydock volume ls --cluster'\n")
}

const isInUse = (error: unknown): error is CliError =>
  error instanceof ResponseError && error.message.includes("in use")

async function removeCopy(cli: Cli, nodeId: string, name: string): Promise<void> {
  const remove = () => cli.engine.delete(at("drydock/nodes", nodeId, at("volumes", name))).then(() => true)
  await poll(cli, remove, { isLost: isInUse, silence_ms: settle_ms })
}
