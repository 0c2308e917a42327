import { imageOf, mountSources, withDependents, withOnly } from "../../compose/engine/project.ts"
import { goText } from "../../compose/scalar-text.ts"
import { child, itemsOf } from "../../compose/spec/nodes.ts"
import type { Service } from "../../compose/spec/types.ts"
import { isOnDrive, withSlashes } from "../../core/client-path.ts"
import { containerPath } from "../../core/container-path.ts"
import { existsSync, realpathSync, statSync } from "../../core/platform/files.ts"
import { relative, resolve } from "../../core/platform/path.ts"
import { messageOf } from "../../core/thrown.ts"
import type { Caller } from "../caller.ts"
import { at } from "../engine-client.ts"
import { CliError } from "../errors.ts"
import { isFolder, matcher, packFiles } from "../files/archive.ts"
import { isLinkIn } from "../files/copy.ts"
import { runIn } from "../tasks/exec.ts"
import { bringUp, restartServices } from "./bring-up.ts"
import { buildImages } from "./images/build.ts"
import { chosenContainers, type OpenProject } from "./open.ts"
import { requestOf } from "./perform.ts"
import { undrawn } from "./progress.ts"
import { readText } from "./read-project.ts"
import { warn } from "./report.ts"
import { builtImages, unless } from "./state.ts"
import { changesIn, pathsBelow } from "./watch-files.ts"

type Trigger = NonNullable<NonNullable<Service["develop"]>["watch"]>[number]

/** An entry of a service's `develop.watch`. */
interface WatchRule extends Trigger {
  readonly service: string
  readonly path: string
  /** Whether a change of this path counts. */
  readonly matches: (path: string) => boolean
  /** Whether a change below this folder may count. */
  readonly enters: (folder: string) => boolean
}

export interface WatchOptions {
  /** Whether builds print nothing. */
  readonly quiet: boolean
  /** Whether a rebuild removes the images that it has replaced. */
  readonly prune: boolean
}

/** Matches the files of Git and of editors, which are never watched. */
const scratch =
  /(^|\/)(\.git|\.idea)(\/|$)|(^|\/)(4913|\.#[^/]*|#[^/]*#|\.[^/]*\.(sw[pxon]|kate-swp))$|(~|___jb_(old|tmp)___|-go-tmp-umask)$/

const isWithin = (folder: string, path: string): boolean => {
  const rest = withSlashes(relative(folder, path))
  return !/^\.\.(\/|$)/.test(rest) && !isOnDrive(rest)
}
const syncs = ({ action = "" }: Trigger): boolean => action.startsWith("sync")
const real = (path: string): string => (existsSync(path) ? String(realpathSync(path)) : path)

/** Whether a path is matched by patterns like those of a .dockerignore in `folder`. */
function matchedBy(folder: string, patterns: string): (path: string) => boolean {
  const isLeftIn = matcher(patterns)
  return (path) => isWithin(folder, path) && !isLeftIn(relative(folder, path))
}

function ruleOf(key: string, service: Service, trigger: Trigger): WatchRule {
  const path = real(trigger.path ?? ".")
  const { context, dockerfile = "Dockerfile" } = service.build ?? {}
  const file =
    context && [`${dockerfile}.dockerignore`, ".dockerignore"].map((name) => resolve(context, name)).find(existsSync)
  const lists = [
    [path, trigger.ignore?.join("\n") ?? ""],
    [real(context ?? path), file ? readText(file, file) : ""],
  ] as const
  const ignores = lists.map(([folder, patterns]) => ({
    matches: matchedBy(folder, patterns),
    hasExceptions: /^\s*!/m.test(patterns),
  }))
  const isIncluded = trigger.include?.length ? matchedBy(path, trigger.include.join("\n")) : () => true
  // Skip the sources of bind mounts: copying into one would change the source again.
  const bound = syncs(trigger) ? mountSources(service, "bind").map(real) : []
  const isOwn = (file: string) =>
    isWithin(path, file) &&
    !scratch.test(withSlashes(relative(path, file))) &&
    !bound.some((source) => isWithin(source, file))
  return {
    ...trigger,
    service: key,
    path,
    matches: (file) => isOwn(file) && isIncluded(file) && !ignores.some(({ matches }) => matches(file)),
    enters: (folder) =>
      isOwn(folder) && !ignores.some(({ matches, hasExceptions }) => !hasExceptions && matches(folder)),
  }
}

const rulesOf = (caller: Caller, { project, tree }: OpenProject): ReadonlyArray<WatchRule> =>
  [...project.services].flatMap(([key, service]) =>
    (service.develop?.watch ?? []).flatMap((trigger, index) => {
      const { action, path = "." } = trigger
      if (action === "rebuild" && service.build === undefined)
        throw new CliError(`can't watch service "${key}" with action rebuild without a build context`)
      if (syncs(trigger) && mountSources(service, "bind").some((source) => isWithin(source, path))) {
        warn(caller, [`path '${path}' also declared by a bind mount volume, this path won't be monitored!`])
        return []
      }
      const older = child(itemsOf(["services", key, "develop", "watch"].reduce(child, tree))[index], "x-initialSync")
      if (older === undefined || goText(older) !== "true") return [ruleOf(key, service, trigger)]
      warn(caller, ["x-initialSync is DEPRECATED, please use the official `initial_sync` attribute"])
      return [ruleOf(key, service, { ...trigger, initial_sync: true })]
    }),
  )

/**
 * Returns a function that keeps containers in step with their sources until its signal aborts. A changed file is copied
 * into the containers, or causes a rebuild or restart. Changes are held back until `started` resolves. Throws CliError
 * at once if there is nothing to watch.
 */
export function projectWatcher(
  caller: Caller,
  given: OpenProject,
  options: WatchOptions,
): (signal: AbortSignal, started?: Promise<unknown>) => Promise<void> {
  const opened = { ...given, progress: undrawn(given.progress) }
  const rules = rulesOf(caller, opened)
  if (rules.length === 0)
    throw new CliError("none of the selected services is configured for watch, consider setting a 'develop' section")
  const watch = async (signal: AbortSignal, started?: Promise<unknown>): Promise<void> => {
    const batches = changesIn(
      rules.map(({ path }) => path),
      (folder) => rules.some(({ enters }) => enters(folder)),
      signal,
    )
    await started
    for (const rule of rules)
      if (rule.initial_sync && syncs(rule))
        await sync(caller, opened, rule, pathsBelow(rule.path, rule.enters).filter(rule.matches))
    caller.out("Watch enabled\n")
    for await (const changed of batches) {
      try {
        await apply(
          caller,
          opened,
          rules.filter(({ matches }) => changed.some(matches)),
          changed,
          options,
        )
      } catch (error) {
        if (!signal.aborted) warn(caller, [`Error handling changed files: ${messageOf(error)}`])
      }
    }
    caller.out("Watch disabled\n")
  }
  return (signal, started) => {
    // Stop watching the folders in any case, even after an error.
    const ended = new AbortController()
    return watch(AbortSignal.any([signal, ended.signal]), started).finally(() => ended.abort())
  }
}

const named = (services: ReadonlyArray<string>): string => `service(s) [${services.map((key) => `"${key}"`).join(" ")}]`

async function apply(
  caller: Caller,
  opened: OpenProject,
  rules: ReadonlyArray<WatchRule>,
  changed: ReadonlyArray<string>,
  options: WatchOptions,
): Promise<void> {
  const servicesTo = (verb: string) => [
    ...new Set(rules.flatMap(({ action, service }) => (action?.endsWith(verb) ? [service] : []))),
  ]
  const [rebuilt, restarted] = [servicesTo("rebuild"), servicesTo("restart")]
  if (rebuilt.length > 0) await rebuild(caller, opened, rebuilt, options)
  for (const rule of rules.filter(syncs)) {
    const own = changed.filter(rule.matches)
    caller.out(`Syncing service "${rule.service}" after ${own.length} changes were detected\n`)
    await sync(caller, opened, rule, own)
  }
  if (restarted.length > 0) {
    await restartServices(caller, opened, { services: restarted, noDependencies: false })
    caller.out(`${named(restarted)} restarted\n`)
  }
  for (const { service, action, exec } of rules)
    if (action === "sync+exec" && exec)
      for (const { id, isRunning } of await chosenContainers(caller, opened, [service])) {
        const code = isRunning ? await runIn(caller, id, requestOf(exec)) : 0
        if (code !== 0) throw new CliError(`exit code ${code}`)
      }
}

async function rebuild(
  caller: Caller,
  opened: OpenProject,
  services: ReadonlyArray<string>,
  { quiet, prune }: WatchOptions,
): Promise<void> {
  caller.out(`Rebuilding ${named(services)} after changes were detected...\n`)
  await buildImages(caller, opened, services, { quiet, isToRun: true })
  caller.out(`${named(services)} successfully built\n`)
  // Also update the services that run the same image, or that depend on one of them with `restart: true`.
  const images = services.map((key) => imageOf(opened.project, key))
  const users = [...opened.project.services.keys()].filter((key) => images.includes(imageOf(opened.project, key)))
  const project = withOnly(
    opened.project,
    withDependents(opened.project, users, ({ restart }) => restart === true),
  )
  await bringUp(caller, { ...opened, project }, { "no-build": true, pull: "never" }, { forced: services })
  for (const { Id } of prune ? await builtImages(caller, project.name, true) : [])
    await unless([404, 409], caller.engine.delete(at("images", Id)))
}

/** The most paths for one `rm`, well within the limit of a command line. */
const removedAtOnce = 500

/**
 * Copies paths into a service's containers, in one archive. Paths that were deleted here are deleted in the running
 * ones too.
 */
async function sync(
  caller: Caller,
  opened: OpenProject,
  { service, path: root, target = "/" }: WatchRule,
  paths: ReadonlyArray<string>,
): Promise<void> {
  const there = (path: string) => containerPath(target, withSlashes(relative(root, path)))
  const gone = paths
    .filter((path) => !existsSync(path))
    .map(there)
    .filter((path) => path !== "/")
  // The target folder keeps its owner and mode, and may be a link.
  const files = paths
    .filter((path) => existsSync(path) && (path !== root || !statSync(path).isDirectory()))
    .map((path) => ({ path, name: there(path).slice(1) }))
  for (const { id, isRunning } of await chosenContainers(caller, opened, [service])) {
    for (let from = 0; isRunning && from < gone.length; from += removedAtOnce)
      await runIn(caller, id, { Cmd: ["rm", "-rf", ...gone.slice(from, from + removedAtOnce)] })
    if (files.length > 0) await putFiles(caller, id, files)
  }
}

/** Copies files into a container. A folder that is a link there stays one, and its files go to the link's target. */
async function putFiles(caller: Caller, id: string, files: Parameters<typeof packFiles>[0]): Promise<void> {
  const put = (chosen: typeof files, noOverwriteDirNonDir: boolean) =>
    caller.engine.put(at("containers", id, "/archive"), {
      query: { path: "/", copyUIDGID: true, noOverwriteDirNonDir },
      body: packFiles(chosen, []),
    })
  try {
    await put(files, true)
  } catch (error) {
    if (!/cannot overwrite/.test(messageOf(error))) throw error
    const links = new Set<string>()
    for (const { path, name } of files) if (isFolder(path) && (await isLinkIn(caller, id, `/${name}`))) links.add(name)
    await put(
      files.filter(({ name }) => !links.has(name)),
      false,
    )
  }
}
