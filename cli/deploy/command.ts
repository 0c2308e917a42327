import { CliError } from "../../client/errors.ts"
import { bool, list, text } from "../args/flag.ts"
import { atLeast, command as define } from "../command.ts"
import { logicalDirectory } from "../compose/command.ts"
import { projectFlags } from "../compose/project.ts"
import { Deadline } from "../stack/deadline.ts"
import { showDryRun } from "../stack/output.ts"
import { submitStack } from "../stack/submit.ts"
import { jobOptions, releaseFlags, timeoutOf } from "../stack/wait.ts"
import { withParts } from "../written.ts"
import { showAddresses } from "./addresses.ts"
import { prepareDeployment, specsOf } from "./deployment.ts"
import { waitForProject } from "./outcome.ts"
import { showPlan } from "./plan.ts"
import { showSetAside } from "./set-aside.ts"
import { buildAndShip } from "./shipments.ts"

export const command = define({
  usage: "[OPTIONS] [SERVICE...]",
  arity: atLeast(0),
  flags: {
    ...releaseFlags,
    "build-on": text(
      'Engine that builds: "manager", a docker context or an address (default: the local one, if it has the nodes\' platform)',
    ),
    "dry-run": bool("Build and show the effects, but upload and change nothing"),
    "env-file": projectFlags["env-file"],
    file: projectFlags.file,
    path: list("What a mounted path becomes: PATH=ship, all, empty, seed or detach. The cluster remembers it"),
    profile: projectFlags.profile,
    "project-directory": projectFlags["project-directory"],
    "project-name": projectFlags["project-name"],
    prune: bool("Remove services that are no longer in the project"),
    pull: bool("Get the present version of every tag, also for services with data"),
  },
  examples: [
    ["drydock deploy", "Build the project in this folder, and run it on the cluster"],
    ["drydock deploy web", "Build and deploy one service, and leave the others as they are"],
    ["drydock deploy --dry-run", "Show what would change, and what differs from docker compose"],
    ["drydock deploy --path ./uploads=seed", "Copy a folder into a volume once"],
  ],
  async run(caller, { flags, args }) {
    if (flags.prune && args.length > 0) throw new CliError("--prune needs the whole project: name no service")
    const dryRun = flags["dry-run"]
    const timeout_ms = timeoutOf(flags.timeout)
    const cli = withParts(caller, { cwd: logicalDirectory(caller) })
    const deployment = await prepareDeployment(cli, { ...flags, services: args, timeout_ms })
    showPlan(cli, deployment)
    const specs = specsOf(deployment, await buildAndShip(cli, deployment, { dryRun, quiet: flags.quiet }))
    await Deadline.within(cli, timeout_ms, async (deadline) => {
      const deployed = await submitStack(deadline, specs, {
        ...jobOptions(flags),
        undo: true,
        prune: flags.prune,
        rotate: true,
        resolveImage: "always",
        held: deployment.held,
        registryAuth: true,
        // A slow build must not replace a release that was committed meanwhile.
        after: deployment.after,
        ...(dryRun && { preview: "effects" }),
      })
      if (dryRun) return showDryRun(cli, deployed)
      const options = {
        ...flags,
        stack: specs.namespace,
        specs: specs.services,
        after: deployment.after,
      }
      await waitForProject(deadline, deployed, options)
      await showSetAside(deadline.cli, specs.namespace, deployment.volumes)
      await showAddresses(deadline.cli, specs.namespace)
    })
  },
})
