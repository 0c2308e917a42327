import * as api from "../../../client/api/index.ts"
import { unless } from "../../../client/compose/state.ts"
import { at } from "../../../client/engine-client.ts"
import { unfinishedTasks } from "../../../client/task-states.ts"
import type { Task } from "../../../client/types.ts"
import { oneOffLabel } from "../../../core/model/lifecycle.ts"
import { removeStack } from "../../stack/rm.ts"
import type { ComposeCli } from "../command.ts"
import { askFirst, requireUpgrade } from "./checks.ts"
import { chosenServices, type Deployed, keyOf } from "./find.ts"
import { poll_ms } from "./lifecycle.ts"
import { findVolumes, removeVolumes, warnOfFolders } from "./volumes.ts"

interface DownOptions {
  /** None means the whole stack. */
  readonly keys: ReadonlyArray<string>
  readonly volumes: boolean
  readonly yes: boolean
}

export async function takeDownDeployed(
  cli: ComposeCli,
  deployed: Deployed,
  { keys, volumes, yes }: DownOptions,
): Promise<void> {
  const services = chosenServices(deployed, keys)
  const oneOffs = (await api.listServices(cli.engine, { filters: [["label", oneOffLabel]] })).filter((job) =>
    services.some(({ Spec }) => Spec.Name === job.Spec.Labels?.[oneOffLabel]),
  )
  if (volumes) await requireUpgrade(cli)
  const doomed = volumes ? await findVolumes(cli, deployed, [...services, ...oneOffs], keys.length === 0) : []

  const actions = [
    ...(services.length > 0 ? [`remove ${services.map((service) => keyOf(deployed, service)).join(", ")}`] : []),
    ...(doomed.length > 0 ? [`delete the data in ${doomed.join(", ")} on all nodes`] : []),
  ].join(", and ")
  if (actions === "") return cli.err(`Nothing found in stack: ${deployed.stack}\n`)
  if (doomed.length > 0) await warnOfFolders(cli, deployed, doomed)
  if (deployed.opened.progress.isDry) return cli.out(`This would ${actions}\n`)
  await askFirst(cli, deployed, actions, yes)

  for (const { ID, Spec } of keys.length > 0 ? [...oneOffs, ...services] : oneOffs) {
    cli.out(`Removing service ${Spec.Name}\n`)
    await unless([404], cli.engine.delete(at("services", ID)))
  }
  const lost = (await api.listNodes(cli.engine)).flatMap(({ ID, Status }) => (Status.State === "down" ? ID : []))
  if (keys.length === 0 && services.length > 0) await removeStack(cli, deployed.stack, false, lost)
  const isStopping = ({ ServiceID, NodeID = "" }: Task): boolean =>
    services.some(({ ID }) => ID === ServiceID) && !lost.includes(NodeID)
  while ((await unfinishedTasks(cli, deployed.stack)).some(isStopping)) await cli.sleep(poll_ms)

  if (doomed.length > 0) await removeVolumes(cli, doomed)
}
