import { createHash } from "node:crypto"
import * as Result from "effect/Result"
import { readProject } from "../../client/compose/read-project.ts"
import { CliError } from "../../client/errors.ts"
import { readFile } from "../../client/files/read.ts"
import type { ProjectSource, ProjectStack, ProjectTools } from "../../client/migrate/from-project.ts"
import { Deadline } from "../../client/release/deadline.ts"
import { submitStack } from "../../client/release/submit.ts"
import { convertStack, renderErrors, type StackTarget } from "../../compose/index.ts"
import { loadProject } from "../../compose/spec/load.ts"
import { stackOf } from "../../compose/spec/stack.ts"
import type { Cli } from "../cli.ts"
import { withParts } from "../written.ts"

/** Reads and deploys a project as the commands compose and stack do. */
export const projectTools = (cli: Cli): ProjectTools => ({
  readStack: (source, target) => readStack(cli, source, target),
  async deploy(engine, specs) {
    // A migration decides by itself when ctrl-C stops it.
    const uninterrupted = withParts(cli, { engine, onInterrupt: () => () => {} })
    await Deadline.within(uninterrupted, 0, (deadline) => submitStack(deadline, specs, { resolveImage: "never" }))
  },
})

async function readStack(cli: Cli, source: ProjectSource, target: StackTarget): Promise<ProjectStack> {
  const loaded = await readProject(
    cli,
    { ...source, directory: "" },
    { interpolate: true, forSwarm: true, isQuiet: true },
    loadProject,
  )
  if (Result.isFailure(loaded)) throw new CliError(renderErrors(loaded.failure, "deploy"))
  const { name: namespace, services } = loaded.success.project
  for (const [name, { image }] of services)
    if (!image)
      throw new CliError(
        `${name}: a swarm does not build images. Name the image that compose built: "image: ${namespace}-${name}"`,
      )
  const stack = stackOf(loaded.success)
  const specs = convertStack(stack, { namespace, readFile, target })
  if (Result.isFailure(specs)) throw new CliError(renderErrors(specs.failure, "deploy"))
  return {
    specs: specs.success,
    ignored: stack.ignored,
    needed: new Set(
      [...services.values()].flatMap(({ depends_on }) =>
        [...(depends_on?.keys() ?? [])].map((name) => `${namespace}_${name}`),
      ),
    ),
    digest: createHash("sha256").update(JSON.stringify(specs.success.services)).digest("hex").slice(0, 4),
  }
}
