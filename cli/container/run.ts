import * as Result from "effect/Result"
import * as api from "../../client/api/index.ts"
import { at } from "../../client/engine-client.ts"
import { CliError, isNotFound } from "../../client/errors.ts"
import { pullImage } from "../../client/registry/pull.ts"
import { parseImage } from "../../compose/convert/image.ts"
import { messageOf } from "../../core/thrown.ts"
import { bool } from "../args/flag.ts"
import type { Cli } from "../cli.ts"
import { atLeast, command as define } from "../command.ts"
import { progressPrinter } from "../image/progress.ts"
import { attachTo } from "./attach.ts"
import { containerOf, type RunInput } from "./create-body.ts"
import { checkTerminal, detachKeysFlag } from "./process-flags.ts"
import { runFlags } from "./run-flags.ts"

export const command = define({
  usage: "[OPTIONS] IMAGE [COMMAND] [ARG...]",
  arity: atLeast(1),
  interspersed: false,
  flags: {
    ...runFlags,
    ...detachKeysFlag,
    "sig-proxy": bool("Proxy received signals to the process", { initial: true }),
  },
  examples: [
    ["drydock run --rm -it alpine sh", "Open a shell in a new container on this host"],
    ["drydock run --rm --network backend alpine nslookup db", "Look at an attachable network from inside"],
  ],
  async run(cli, input) {
    const { flags } = input
    checkTerminal(cli, flags)
    try {
      const id = await createContainer(cli, input)
      if (flags.detach) {
        // The ID is printed before the start, as docker does, because the container exists even if that fails.
        cli.out(`${id}\n`)
        return await cli.engine.post(at("containers", id, "/start"))
      }
      await attachTo(cli, id, {
        isTerminal: flags.tty,
        isInteractive: flags.interactive,
        keepsSignals: !flags["sig-proxy"],
        detachKeys: flags["detach-keys"],
        starts: true,
        autoRemove: flags.rm,
      })
    } catch (error) {
      // An error without a message is the container's own exit code.
      if (!(error instanceof CliError) || error.message === "") throw error
      const { program = "drydock" } = cli
      const hint = `Run '${program} run --help' for more information`
      throw new CliError(`${program}: ${error.message}\n\n${hint}`, exitCodeFor(error.message))
    }
  },
})

function exitCodeFor(message: string): number {
  if (!message.startsWith("Error response from daemon")) return 125
  if (/executable file not found|no such file or directory/.test(message)) return 127
  return /permission denied|is a directory/.test(message) ? 126 : 125
}

/** Creates a container, after pulling its image if --pull says so. Returns its ID. */
export async function createContainer(cli: Cli, input: RunInput): Promise<string> {
  const { flags, args } = input
  const [image = ""] = args
  if (!/^(always|missing|never)$/.test(flags.pull))
    throw new CliError(`invalid pull option: '${flags.pull}': must be one of "always", "missing" or "never"`)
  const body = containerOf(input, cli)
  const { familiar } = Result.getOrThrowWith(parseImage(image), (reason) => new CliError(reason))
  const platform = flags.platform || cli.env.DOCKER_DEFAULT_PLATFORM || undefined
  const create = () => api.createContainer(cli.engine, { body, query: { name: flags.name || undefined, platform } })
  // Standard output belongs to the container.
  const onProgress = flags.quiet ? undefined : progressPrinter(cli.err, cli.isErrorTerminal === true)
  if (flags.pull === "always") await pullImage(cli, image, platform, onProgress)
  const { Id, Warnings } = await create().catch(async (error: unknown) => {
    const isMissing =
      isNotFound(error) && /No such image|does not (match|provide) the specified platform/.test(messageOf(error))
    if (flags.pull !== "missing" || !isMissing) throw error
    if (!flags.quiet) cli.err(`Unable to find image '${familiar}' locally\n`)
    await pullImage(cli, image, platform, onProgress)
    return create()
  })
  for (const warning of Warnings ?? []) cli.err(`WARNING: ${warning}\n`)
  return Id
}
