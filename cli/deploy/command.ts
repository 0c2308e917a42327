import { deploy } from "../../client/deploy/deploy.ts"
import { atLeast, command as define } from "../command.ts"
import { logicalDirectory } from "../compose/command.ts"
import { choiceOf } from "../compose/project.ts"
import { withParts } from "../written.ts"
import { DeployPrinter } from "./printer.ts"
import { deployFlags, deployOptionsOf, printOptionsOf, readForDeploy } from "./request.ts"

export const command = define({
  usage: "[OPTIONS] [SERVICE...]",
  arity: atLeast(0),
  flags: deployFlags,
  flagHints: { c: "To name the project's file, use -f. For a stack file, use 'drydock stack deploy -c'" },
  examples: [
    ["drydock deploy", "Build the project in this folder, and run it on the cluster"],
    ["drydock deploy web", "Build and deploy one service, and leave the others as they are"],
    ["drydock deploy --dry-run", "Show what would change, and what differs from docker compose"],
    ["drydock deploy --path ./uploads=seed", "Copy a folder into a volume once"],
    ["drydock deploy --in-place", "On a node: mount ./data from this folder, as docker compose does"],
  ],
  async run(caller, { flags, args }) {
    const style = printOptionsOf(flags)
    const { output, listener } = new DeployPrinter(caller, style)
    const cli = withParts(caller, { cwd: logicalDirectory(caller), err: output.err })
    const project = await readForDeploy(cli, choiceOf(flags), { ...style, services: args, prune: flags.prune })
    await deploy(cli, project, { ...deployOptionsOf(flags, args), ...listener })
  },
})
