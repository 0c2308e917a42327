import * as Schema from "effect/Schema"
import { eventually } from "../../eventually.ts"
import { nodesOf } from "../../views.ts"
import type { Fault, Scene } from "./fault.ts"

const infoOf = Schema.decodeUnknownSync(Schema.Struct({ Swarm: Schema.Struct({ ControlAvailable: Schema.Boolean }) }))

/** A manager leaves the Raft group and joins it again, or a worker joins it for a while. It needs three managers. */
export const roleChange: Fault = {
  name: "change of role",
  weight: 2,
  async play(scene) {
    const isManager = scene.cluster.managers.includes(scene.node)
    await setRole(scene, isManager ? "worker" : "manager")
    await scene.wait(scene.length_ms)
    await setRole(scene, isManager ? "manager" : "worker")
  },
}

/** Other faults go on meanwhile, so any request may fail. An update has a version, so a late one changes nothing. */
async function setRole({ cluster, node, random }: Scene, Role: "manager" | "worker"): Promise<void> {
  const attempt = async (): Promise<boolean> => {
    const manager = random.pick(cluster.managers) ?? node
    const found = nodesOf(await manager.get("/nodes")).find(({ Description }) => Description.Hostname === node.name)
    if (!found) throw new Error("it is not listed")
    if (found.Spec.Role !== Role) {
      const path = `/nodes/${found.ID}/update?version=${found.Version.Index}`
      const { error } = await manager.call("POST", path, { body: { ...found.Spec, Role } })
      if (error !== "") throw new Error(error)
      return false
    }
    const signs = [found.ManagerStatus !== undefined, infoOf(await node.get("/info")).Swarm.ControlAvailable]
    return signs.every((isManager) => isManager === (Role === "manager"))
  }
  await eventually(`${node.name} is a ${Role}`, attempt, { every_ms: 200 })
}
