import { selectedServices } from "../../compose/engine/plan.ts"
import { streamError } from "../../nodes/engine/client/stream-error.ts"
import { bool } from "../args/flag.ts"
import type { Cli } from "../cli.ts"
import { at } from "../client/engine-client.ts"
import { objectsOf, type ProgressMessage } from "../client/stream.ts"
import { atLeast, command as define } from "../command.ts"
import { CliError } from "../errors.ts"
import { splitTag } from "../format/image.ts"
import { interruptible } from "../interruptible.ts"
import { registryAuth } from "../service/registry-auth.ts"
import { openProject } from "./open.ts"
import { projectFlags } from "./project.ts"

export const command = define({
  usage: "[OPTIONS] [SERVICE...]",
  arity: atLeast(0),
  flags: {
    "ignore-push-failures": bool("Push what it can and ignores images with push failures"),
    "include-deps": bool("Also push images of services declared as dependencies"),
    quiet: bool("Push without printing progress information", { short: "q" }),
    ...projectFlags,
  },
  examples: [["drydock compose push web", "Send the image of a service to its registry"]],
  async run(cli, { flags, args }) {
    const { project, progress } = await openProject(cli, flags, args)
    const tell = flags.quiet ? () => {} : progress.tell
    const chosen = selectedServices(project, { services: args, noDependencies: !flags["include-deps"] })
    await Promise.all(
      chosen.map(async (key) => {
        const { build, image } = project.services.get(key) ?? {}
        if (build === undefined || image === undefined) return tell({ id: key, text: "Skipped", end: "done" })
        tell({ id: key, text: "Pushing" })
        if (progress.isDry) return
        const failure = await pushImage(cli, image)
        if (failure !== undefined && !flags["ignore-push-failures"]) throw new CliError(failure)
        tell({
          id: key,
          text: failure === undefined ? "Pushed" : "Error",
          end: failure === undefined ? "done" : "failed",
        })
      }),
    )
  },
})

/** Sends an image to its registry. Returns the engine's words if that fails. */
async function pushImage(cli: Cli, image: string): Promise<string | undefined> {
  const [name, tag = "latest"] = splitTag(image)
  const request = { method: "POST", query: { tag }, headers: registryAuth(cli, image) } as const
  let failure: string | undefined
  await interruptible(cli, async (signal) => {
    const answers = cli.engine.stream(at("images", name, "/push"), { ...request, signal })
    for await (const message of objectsOf<ProgressMessage>(answers)) failure ??= streamError(message)
  })
  return failure
}
