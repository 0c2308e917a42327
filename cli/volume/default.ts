import * as api from "../../client/api/index.ts"
import { needing } from "../../client/missing-routes.ts"
import { command as define } from "../command.ts"

export const command = define({
  usage: "[auto|follow|stay|per-node]",
  arity: { min: 0, max: 1 },
  flags: {},
  examples: [
    ["drydock volume default", "Show the policy of volumes whose services have no label drydock.volume"],
    ["drydock volume default per-node", "Let such services fail over without their data, as in Docker's swarm"],
    ["drydock volume default auto", "Return to the first default, in which a volume follows its owners"],
  ],
  async run(cli, { args: [policy] }) {
    if (policy !== undefined) {
      await needing("volumes", cli.engine.post("/drydock/volume-default", { query: { policy } }))
      return cli.out(`${policy}\n`)
    }
    const { Default, IsImplied } = await needing("volumes", api.listClusterVolumes(cli.engine))
    cli.out(`${IsImplied ? "auto" : Default}\n`)
  },
})
