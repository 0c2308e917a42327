import { command as declare } from "../../cli/command.ts"
import { CliError } from "../../client/errors.ts"

/** For commands that start processes or need a terminal of their own. */
export const command = declare({
  usage: "",
  arity: { min: 0 },
  flags: {},
  async run() {
    throw new CliError("this command needs Drydock on your machine: the page shows the cluster already")
  },
})

export function diffProject(): never {
  throw new CliError("to compare a project with builds, you need Drydock on your machine")
}
