import type { Service } from "../../compose/spec/types.ts"
import { existsSync } from "../../core/platform/files.ts"
import { join, relative } from "../../core/platform/path.ts"
import type { Cli } from "../cli.ts"
import { at } from "../client/engine-client.ts"
import { matcher } from "../container/archive.ts"
import { copyInto } from "../container/copy.ts"
import { runIn } from "../container/exec.ts"
import { CliError, messageOf } from "../errors.ts"
import { bringUp } from "./bring-up.ts"
import { requestOf } from "./hooks.ts"
import type { OpenProject } from "./open.ts"
import { isUp, projectContainers } from "./state.ts"
import { changesIn } from "./watch-files.ts"

type Rule = NonNullable<NonNullable<Service["develop"]>["watch"]>[number]

export interface WatchOptions {
  readonly signal: AbortSignal
  /** Builds print nothing. */
  readonly quiet: boolean
}

/** Keeps containers as their sources are: what changes is copied into them, or has them built or restarted, as `develop.watch` says. */
export async function watchProject(
  cli: Cli,
  opened: OpenProject,
  services: ReadonlyArray<string>,
  options: WatchOptions,
): Promise<void> {
  const rules = services.flatMap((key) =>
    (opened.project.services.get(key)?.develop?.watch ?? []).map((rule) => [key, rule] as const),
  )
  if (rules.length === 0)
    throw new CliError("none of the selected services is configured for watch, see the 'develop' section")
  cli.out("Watch enabled\n")
  // One after the other: a build must not meet another one of the same image.
  let last = Promise.resolve()
  const follow = async ([key, rule]: (typeof rules)[number]): Promise<void> => {
    const { path = ".", initial_sync, ignore = [], include = [] } = rule
    const isLeftIn = matcher(ignore.join("\n"))
    const isOther = include.length === 0 ? () => false : matcher(include.join("\n"))
    if (initial_sync && rule.action?.startsWith("sync")) await apply(cli, opened, key, rule, [path], options)
    for await (const changed of changesIn(path, options.signal)) {
      const own = changed.filter((file) => isLeftIn(relative(path, file)) && !isOther(relative(path, file)))
      if (own.length === 0) continue
      last = last
        .then(() => apply(cli, opened, key, rule, own, options))
        .catch((error: unknown) => {
          // What the user has interrupted is no error.
          if (!options.signal.aborted) cli.err(`Error handling changed files for service ${key}: ${messageOf(error)}\n`)
        })
      await last
    }
  }
  await Promise.all(rules.map(follow))
}

async function apply(
  cli: Cli,
  opened: OpenProject,
  key: string,
  { path = ".", action = "rebuild", target = "/", exec }: Rule,
  changed: ReadonlyArray<string>,
  { quiet }: WatchOptions,
): Promise<void> {
  const named = `service(s) [${JSON.stringify(key)}]`
  if (action === "rebuild") {
    cli.out(`Rebuilding ${named} after changes were detected...\n`)
    await bringUp(cli, opened, { build: true, "quiet-pull": quiet }, { services: [key], noDependencies: true })
    return cli.out(`${named} successfully built\n`)
  }
  const containers = (await projectContainers(cli, opened.project.name, [key])).filter(({ State }) => isUp(State))
  if (action !== "restart") {
    cli.out(`Syncing service ${JSON.stringify(key)} after ${changed.length} changes were detected\n`)
    for (const { Id } of containers)
      for (const file of changed) {
        const inner = relative(path, file)
        await sync(cli, Id, file, inner === "" ? target : join(target, inner))
      }
  }
  if (action === "sync+exec" && exec)
    for (const { Id } of containers) {
      const code = await runIn(cli, Id, requestOf(exec))
      if (code !== 0) throw new CliError(`exit code ${code}`)
    }
  if (action === "restart" || action === "sync+restart") {
    await Promise.all(containers.map(({ Id }) => cli.engine.post(at("containers", Id, "/restart"))))
    cli.out(`${named} restarted\n`)
  }
}

/** A file that is gone here goes there, too. */
async function sync(cli: Cli, container: string, from: string, to: string): Promise<void> {
  const silent = { ...cli, out: () => {}, err: () => {} }
  if (!existsSync(from)) await runIn(silent, container, { Cmd: ["rm", "-rf", to] })
  else {
    const folder = to.replace(/\/[^/]*$/, "")
    if (folder !== "") await runIn(silent, container, { Cmd: ["mkdir", "-p", folder] })
    await copyInto(cli, container, { from, to })
  }
}
