import { leftOut } from "../../sim/rehearsal/snapshot/left-out.ts"
import { snapshotOf, snapshotText } from "../../sim/rehearsal/snapshot/snapshot.ts"
import { command as declare, noArgs } from "../command.ts"
import { listSwarm } from "../rehearse/like.ts"

export const command = declare({
  usage: "",
  arity: noArgs,
  flags: {},
  examples: [
    ["drydock -H tcp://manager:2376 snapshot > swarm.yml", "Export a swarm to a file"],
    ["drydock rehearse --like swarm.yml docker-stack.yml", "Test a stack on a copy of it"],
  ],
  async run(cli) {
    const swarm = await listSwarm(cli.engine)
    const snapshot = snapshotOf(swarm)
    cli.out(snapshotText(snapshot, leftOut(swarm, snapshot)))
  },
})
