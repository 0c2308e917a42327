import * as api from "../../client/api/index.ts"
import { needing } from "../../client/missing-routes.ts"
import { command as define } from "../command.ts"

export const command = define({
  usage: "[follow|stay|per-node]",
  arity: { min: 0, max: 1 },
  flags: {},
  examples: [
    ["drydock volume default", "Show the policy of volumes whose services have no label drydock.volume"],
    ["drydock volume default follow", "Move the data of such volumes when their node is drained"],
  ],
  async run(cli, { args: [policy] }) {
    if (policy !== undefined)
      await needing("volumes", cli.engine.post("/drydock/volume-default", { query: { policy } }))
    cli.out(`${policy ?? (await needing("volumes", api.listClusterVolumes(cli.engine))).Default}\n`)
  },
})
