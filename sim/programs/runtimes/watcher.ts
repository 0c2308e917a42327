import type { Entry } from "../../../core/files/entry.ts"
import type { Process, Run } from "../../docker/kernel/process.ts"
import { signals } from "../../docker/kernel/signals.ts"

/** How a program is started again when its files change. */
export interface Watch {
  readonly run: (child: Process) => Run<number>
  /** Absolute paths of folders or files. */
  readonly roots: ReadonlyArray<string>
  readonly isWatched: (path: string) => boolean
  /** Ends the program for a restart. */
  readonly signal: number
  readonly restarting: string
  readonly ended: (exitCode: number) => string
}

/** Changes that come together make one restart. */
const settle_ms = 250

/** Entries never change: a file that was written has a new one. */
function watchedFiles({ files }: Process, { roots, isWatched }: Watch): ReadonlyArray<Entry> {
  const below = (path: string, entry: Entry | undefined): ReadonlyArray<Entry> => {
    if (entry?.type === "file") return isWatched(path) ? [entry] : []
    const names = entry?.type === "folder" ? files.list(path).map(([name]) => name) : []
    return names
      .filter((name) => !/^(\.|node_modules$)/.test(name))
      .flatMap((name) => below(`${path}/${name}`, files.find(`${path}/${name}`, false)))
  }
  return roots.flatMap((root) => (/^\/?$/.test(root) ? below("/", files.find("/")) : below(root, files.find(root))))
}

const familyOf = (process: Process): ReadonlyArray<Process> => [process, ...[...process.children].flatMap(familyOf)]

/** It only waits for the program. With a signal it would end before that, or pass the signal on a second time. */
const isLauncher = ({ name, children }: Process): boolean =>
  children.size > 0 && /^((ba)?sh|np[mx]|yarn|pnpm|nodemon)$/.test(name)

/** Runs a program again and again, until a signal comes. It sleeps while no file of the container is written. */
export function* watch(process: Process, options: Watch): Run<number> {
  const { kernel, files, pending } = process
  for (const signal of [signals.INT, signals.TERM]) process.handlers.set(signal, "catch")
  let isChanged = false
  const watcher = () => {
    isChanged = true
    process.wake(true)
  }
  for (;;) {
    const [before, child] = [watchedFiles(process, options), process.fork(options.run)]
    for (let isTold = false; pending.length === 0; ) {
      if (!isTold && child.exitCode !== undefined) {
        isTold = true
        yield* process.write(options.ended(child.exitCode))
      }
      for (const { tree } of files.mounts()) tree.watchers.add(watcher)
      process.watchChildren()
      if (!isChanged) yield* process.poll([])
      if (!isChanged) continue
      yield* process.sleep(settle_ms)
      isChanged = false
      const now = watchedFiles(process, options)
      if (now.length !== before.length || now.some((entry, at) => entry !== before[at])) break
    }
    const [stop] = pending
    if (stop === undefined) yield* process.write(options.restarting)
    const family = familyOf(child)
    for (const one of family.filter((one) => !isLauncher(one))) kernel.deliver(one, stop ?? options.signal)
    while (child.exitCode === undefined) yield* process.wait(child, stop === undefined && pending.length === 0)
    process.children.delete(child)
    if (stop !== undefined) return 128 + stop
  }
}
