import { faultNames } from "../../sim/cluster/faults.ts"
import { command as define } from "../command.ts"
import { machines } from "./api.ts"

export const command = define({
  usage: `MACHINE ${faultNames.join("|")} [CONTAINER]`,
  arity: { min: 2, max: 3 },
  flags: {},
  examples: [
    ["drydock machine fail worker1 oom web", "Let a container run out of memory"],
    ["drydock machine fail worker1 registry-down", "Let pulls fail; recover ends it"],
    ["drydock machine fail worker1 engine-down", "Stop the machine's Docker engine, but not its node"],
  ],
  run: async (cli, { args: [machine = "", fault = "", container] }) => {
    await machines(cli.engine, cli.host).fail(machine, fault, container)
    cli.out(`${machine}\n`)
  },
})
