import { buildImages } from "../../../client/compose/images/build.ts"
import { pullServices } from "../../../client/compose/images/pull.ts"
import { pushImages } from "../../../client/compose/images/registry.ts"
import type { OpenProject } from "../../../client/compose/open.ts"
import { CliError } from "../../../client/errors.ts"
import { selectedServices } from "../../../compose/engine/project.ts"
import { bool, bytes, list, text } from "../../args/flag.ts"
import type { Cli } from "../../cli.ts"
import { atLeast, type Input } from "../../command.ts"
import { composeCommand, hidden } from "../command.ts"
import { openProject } from "../open.ts"
import { progressFlags } from "../progress.ts"
import type { projectFlags } from "../project.ts"

/** `--parallel` with an optional number, as docker-compose 1 had it after `build` and `pull`. */
const bareParallel = { parallel: { ...progressFlags.parallel, implied: "-1" } }
const withoutEffect = hidden(bool("Has no effect"))

/**
 * The project for `build` and `pull`. The number after their `--parallel` is optional, so it arrives as an argument.
 */
async function openForImages(
  cli: Cli,
  { flags, args, changed }: Input<typeof projectFlags>,
): Promise<readonly [OpenProject, services: ReadonlyArray<string>]> {
  const limit = changed.has("parallel") && flags.parallel === -1 ? args.find((word) => /^\d+$/.test(word)) : undefined
  const services = args.filter((word) => word !== limit)
  return [
    await openProject(cli, limit ? { ...flags, parallel: Number(limit) } : flags, services, {
      resolveEnvironment: false,
      usesEngine: !changed.has("print"),
    }),
    services,
  ]
}

export const build = composeCommand({
  usage: "[OPTIONS] [SERVICE...]",
  arity: atLeast(0),
  flags: {
    "build-arg": list("Set build-time variables for services"),
    builder: text("Set builder to use"),
    check: bool("Check build configuration"),
    memory: { ...bytes("Set memory limit for the build container"), short: "m" },
    "no-cache": bool("Do not use cache when building the image"),
    print: bool("Print equivalent bake file"),
    provenance: text("Add a provenance attestation"),
    pull: bool("Always attempt to pull a newer version of the image"),
    push: bool("Push service images"),
    quiet: bool("Suppress the build output", { short: "q" }),
    sbom: text("Add a SBOM attestation"),
    ssh: text("SSH agent or key for builds: 'default', or ID=PATH"),
    "with-dependencies": bool("Also build dependencies (transitively)"),
    compress: withoutEffect,
    "force-rm": withoutEffect,
    "no-rm": withoutEffect,
    ...bareParallel,
  },
  examples: [["drydock compose build --pull web", "Build the image of a service on the newest base"]],
  async run(cli, input) {
    const { flags, changed } = input
    const ssh = flags.ssh || (changed.has("ssh") ? "default" : "")
    if (!/^(default|)$|=/.test(ssh)) throw new CliError(`invalid ssh key ${JSON.stringify(ssh)}`)
    const [opened, services] = await openForImages(
      cli,
      flags.quiet ? { ...input, flags: { ...flags, progress: "quiet" } } : input,
    )
    const { project } = opened
    const built = selectedServices(project, { services, noDependencies: !flags["with-dependencies"] }).filter(
      (key) => project.services.get(key)?.build,
    )
    if (built.length === 0) return cli.err("No services to build\n")
    await buildImages(cli, opened, built, { ...flags, ssh, args: flags["build-arg"], noCache: flags["no-cache"] })
  },
})

export const pull = composeCommand({
  usage: "[OPTIONS] [SERVICE...]",
  arity: atLeast(0),
  flags: {
    "ignore-buildable": bool("Ignore images that can be built"),
    "ignore-pull-failures": bool("Pull what it can and ignores images with pull failures"),
    "include-deps": bool("Also pull services declared as dependencies"),
    policy: text('Apply pull policy ("missing"|"always")'),
    quiet: bool("Pull without printing progress information", { short: "q" }),
    "no-parallel": withoutEffect,
    ...bareParallel,
  },
  examples: [["drydock compose pull", "Pull the images of a project"]],
  async run(cli, input) {
    const { flags } = input
    const [opened, services] = await openForImages(cli, input)
    await pullServices(cli, opened, {
      services,
      noDependencies: !flags["include-deps"],
      policy: flags.policy,
      quiet: flags.quiet,
      ignoreBuildable: flags["ignore-buildable"],
      ignoreFailures: flags["ignore-pull-failures"],
    })
  },
})

export const push = composeCommand({
  usage: "[OPTIONS] [SERVICE...]",
  arity: atLeast(0),
  flags: {
    "ignore-push-failures": bool("Push what it can and ignores images with push failures"),
    "include-deps": bool("Also push images of services declared as dependencies"),
    quiet: bool("Push without printing progress information", { short: "q" }),
  },
  examples: [["drydock compose push web", "Push the image of a service"]],
  async run(cli, { flags, args }) {
    const opened = await openProject(cli, flags, args, { resolveEnvironment: false })
    const chosen = selectedServices(opened.project, { services: args, noDependencies: !flags["include-deps"] })
    await pushImages(cli, opened, chosen, { quiet: flags.quiet, ignoreFailures: flags["ignore-push-failures"] })
  },
})
