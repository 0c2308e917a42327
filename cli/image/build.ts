import * as Result from "effect/Result"
import { canRunBuildx, hasBuildx, runDockerBuild } from "../../client/compose/buildx.ts"
import { isTrue, proxyVariables } from "../../client/compose/environment.ts"
import { CliError } from "../../client/errors.ts"
import { interruptible } from "../../client/interruptible.ts"
import { pushImage, tagImage } from "../../client/registry/push.ts"
import { registryConfig } from "../../client/registry/registry-auth.ts"
import { objectsOf, type ProgressMessage } from "../../client/stream.ts"
import { parseImage } from "../../compose/convert/image.ts"
import { familiarName } from "../../core/image-name.ts"
import { streamError } from "../../nodes/engine/client/stream-error.ts"
import { bool, type FlagValues, labels, list, many, text } from "../args/flag.ts"
import type { Cli } from "../cli.ts"
import { command as define, exactly, type Input } from "../command.ts"
import { withValue } from "../service/options/environment.ts"
import { toMap } from "../service/options/key-value.ts"
import { buildContext } from "./build-context.ts"
import { progressPrinter } from "./progress.ts"

const flags = {
  "build-arg": list("Set build-time variables"),
  file: text('Name of the Dockerfile (default "PATH/Dockerfile")', { short: "f" }),
  "force-rm": bool("Always remove intermediate containers"),
  label: labels("Set metadata for an image"),
  load: bool("Load the image into the engine, which the classic builder always does"),
  network: text("Set the networking mode for the RUN instructions during build"),
  "no-cache": bool("Do not use cache when building the image"),
  platform: text("Set target platform for build"),
  progress: text("Set type of progress output (auto, quiet, plain; with BuildKit also tty, rawjson)"),
  pull: bool("Always attempt to pull all referenced images"),
  push: bool("Push the image when it is built"),
  quiet: bool("Suppress the build output and print image ID on success", { short: "q" }),
  rm: bool("Remove intermediate containers after a successful build", { initial: true }),
  secret: list("Secret to expose to the build (needs BuildKit)"),
  ssh: list("SSH agent socket or keys to expose to the build (needs BuildKit)"),
  tag: many("list", 'Name and optionally a tag in the "name:tag" format', checkTag, { short: "t" }),
  target: text("Set the target build stage to build"),
}

type BuildFlags = FlagValues<typeof flags>

function checkTag(name: string): Result.Result<string, string> {
  return Result.map(parseImage(name), () => name)
}

export const command = define({
  usage: "[OPTIONS] PATH | URL | -",
  arity: exactly(1),
  flags,
  examples: [["drydock build -t web:2 .", "Build an image from the Dockerfile in this folder"]],
  async run(cli, input) {
    const { DOCKER_BUILDKIT: wish } = cli.env
    if (canRunBuildx && (wish ? isTrue(wish) : hasBuildx(cli))) return buildWithBuildKit(cli, input)
    const { flags, args } = input
    refuseBuildKitOptions(flags)
    if (flags.push && flags.tag.length === 0) throw new CliError("tag is needed when pushing to registry")
    const isQuiet = flags.quiet || flags.progress === "quiet"
    await buildClassically(cli, args[0] ?? "", { ...flags, quiet: isQuiet })
    const [first = "", ...others] = flags.tag
    for (const name of others) {
      await tagImage(cli, first, name)
      if (!isQuiet) cli.out(`Successfully tagged ${familiarName(name)}\n`)
    }
    const onProgress = isQuiet ? undefined : progressPrinter(cli.out, cli.isTerminal)
    for (const name of flags.push ? flags.tag : []) await pushImage(cli, name, { onProgress })
  },
})

/** Builds through buildx. BuildKit needs a session with the client, which only buildx implements. */
async function buildWithBuildKit(cli: Cli, { flags, changed, args }: Input<BuildFlagTable>): Promise<void> {
  if (!hasBuildx(cli)) throw new CliError("DOCKER_BUILDKIT is set: install docker and its buildx plugin, or unset it")
  const options = Object.entries(flags)
    .filter(([name]) => changed.has(name) && Object.hasOwn(command.flags, name))
    .flatMap(([name, values]) => [values].flat().map((value) => `--${name}=${value}`))
  const code = await runDockerBuild(cli, [...options, "--", ...args])
  if (code !== 0) throw new CliError("", code)
}

type BuildFlagTable = typeof flags

function refuseBuildKitOptions({ secret, ssh, progress, platform }: BuildFlags): void {
  const option = [
    secret.length > 0 && "--secret",
    ssh.length > 0 && "--ssh",
    !["", "auto", "plain", "quiet"].includes(progress) && `--progress ${progress}`,
    platform.includes(",") && "more than one --platform",
  ].find(Boolean)
  if (option)
    throw new CliError(`${option} needs BuildKit: install docker and its buildx plugin, and unset DOCKER_BUILDKIT`)
}

/** Builds with POST /build, and the first tag. */
async function buildClassically(cli: Cli, path: string, flags: BuildFlags): Promise<void> {
  const { body, dockerfile, remote } = await buildContext(cli, path, flags.file)
  // An argument without a value, here or in the environment, keeps its default.
  const given = flags["build-arg"].map((one) => withValue(one, cli.env)).filter((one) => one.includes("="))
  const query = {
    t: flags.tag[0],
    dockerfile,
    remote,
    platform: flags.platform || cli.env.DOCKER_DEFAULT_PLATFORM || undefined,
    target: flags.target || undefined,
    networkmode: flags.network || undefined,
    nocache: flags["no-cache"],
    pull: flags.pull,
    q: flags.quiet,
    rm: flags.rm,
    forcerm: flags["force-rm"],
    buildargs: JSON.stringify({ ...Object.fromEntries(proxyVariables(cli)), ...toMap(given) }),
    labels: JSON.stringify(toMap(flags.label)),
  }
  const request = { method: "POST", query, body, headers: registryConfig(cli) } as const
  // A quiet build sends the image's ID if it succeeds, and all of its output if it fails.
  const held: Array<string | Uint8Array> = []
  const print = flags.quiet
    ? progressPrinter((text) => held.push(text), false)
    : progressPrinter(cli.out, cli.isTerminal)
  await interruptible(cli, async (signal) => {
    for await (const message of objectsOf<ProgressMessage>(cli.engine.stream("/build", { ...request, signal }))) {
      const error = streamError(message)
      if (error !== undefined) {
        for (const text of held) cli.err(text)
        throw new CliError(error, (message.errorDetail?.code ?? 0) & 255 || 1)
      }
      print(message)
    }
  })
  for (const text of held) cli.out(text)
}
