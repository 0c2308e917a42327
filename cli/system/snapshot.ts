import * as Schema from "effect/Schema"
import { schemaOf } from "../../core/go/json/schema.ts"
import { ConfigSpec, SecretSpec } from "../../core/model/secrets-and-configs.ts"
import { leftOut } from "../../rehearsal/snapshot/left-out.ts"
import { listSwarm } from "../../rehearsal/snapshot/like.ts"
import { type Snapshot, type SwarmLists, snapshotOf, snapshotText } from "../../rehearsal/snapshot/snapshot.ts"
import { vxlanIds } from "../../scheduler/allocator/networks.ts"
import { bool } from "../args/flag.ts"
import { command as declare, noArgs } from "../command.ts"

export const command = declare({
  usage: "[OPTIONS]",
  arity: noArgs,
  flags: { complete: bool("Keep variables, commands, labels and configs, which may be secret, for 'drydock migrate'") },
  examples: [
    ["drydock -H tcp://manager:2376 snapshot > swarm.yml", "Export a swarm to a file"],
    ["drydock rehearse --like swarm.yml docker-stack.yml", "Test a stack on a copy of it"],
  ],
  async run(cli, { flags }) {
    const swarm = await listSwarm(cli.engine)
    const snapshot = snapshotOf(swarm)
    if (flags.complete)
      cli.out(
        `# Complete except for the contents of secrets. It may contain passwords.\n${snapshotText(completed(swarm, snapshot))}`,
      )
    else cli.out(snapshotText(snapshot, leftOut(swarm, snapshot)))
  },
})

/** What only a complete snapshot has. It does not include the data of secrets. */
export const SnapshotFiles = Schema.Struct({
  files: Schema.optionalKey(
    Schema.Struct({ secrets: Schema.Array(schemaOf(SecretSpec)), configs: Schema.Array(schemaOf(ConfigSpec)) }),
  ),
})

function completed(swarm: SwarmLists, snapshot: Snapshot): Snapshot & typeof SnapshotFiles.Type {
  const names = new Map(swarm.networks.map(({ Id, Name }) => [Id, Name]))
  const services = swarm.services.map(({ Spec: { Networks: legacy, ...spec } }) => {
    const Networks = (spec.TaskTemplate.Networks ?? legacy ?? []).map(({ Target = "", ...rest }) => ({
      Target: names.get(Target) ?? Target,
      ...rest,
    }))
    return { ...spec, TaskTemplate: { ...spec.TaskTemplate, Networks } }
  })
  const networks = snapshot.networks.map((network) => {
    const {
      Labels,
      Options: all,
      EnableIPv6 = false,
    } = swarm.networks.find(({ Name }) => Name === network.Name) ?? network
    const { [vxlanIds]: _, ...Options } = all ?? {}
    return { ...network, Scope: "swarm", Labels: Labels ?? {}, Options, EnableIPv6 }
  })
  const files = { secrets: swarm.secrets.map(({ Spec }) => Spec), configs: swarm.configs.map(({ Spec }) => Spec) }
  return { ...snapshot, networks, services, files }
}
