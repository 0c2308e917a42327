import { isCapable } from "../../docker/engine/containers/capabilities.ts"
import { durationOf } from "../../docker/engine/duration.ts"
import type { CommandLine } from "../../docker/engine/options.ts"
import { SystemError } from "../../docker/files/error.ts"
import { FileSystem } from "../../docker/files/file-system.ts"
import { userOf } from "../../docker/files/users.ts"
import type { Process, Run } from "../../docker/kernel/process.ts"
import { signalNames, signalNumber } from "../../docker/kernel/signals.ts"
import { NotSimulated } from "./refusal.ts"
import { complain, fail, hasOption, isBusybox, optionOf } from "./tool.ts"

/** `env`, and what runs another program in its place. */
export function* env(process: Process, args: ReadonlyArray<string>): Run<number> {
  const left = [...args]
  const variables = new Map(process.env)
  for (let word = left[0]; word !== undefined; word = left[0]) {
    if (/^(-i?|--ignore-environment)$/.test(word)) variables.clear()
    else if (word.startsWith("--unset=")) variables.delete(word.slice("--unset=".length))
    else if (word === "-C") process.directory = process.path(left.splice(1, 1).join(""))
    else if (word === "-u") {
      left.shift()
      variables.delete(left[0] ?? "")
    } else if (/^\w+=/.test(word)) variables.set(word.slice(0, word.indexOf("=")), word.slice(word.indexOf("=") + 1))
    else if (/^-(?!-$)/.test(word)) throw new NotSimulated(`the option ${word}`)
    else if (word !== "--") break
    left.shift()
  }
  if (left.length > 0) return yield* replaced(process, left, variables)
  yield* process.write([...variables].map(([name, value]) => `${name}=${value}\n`).join(""))
  return 0
}

export function* replaced(
  process: Process,
  argv: ReadonlyArray<string>,
  variables?: ReadonlyMap<string, string>,
): Run<number> {
  const { name } = process
  try {
    return yield* process.exec(argv, variables)
  } catch (error) {
    if (!(error instanceof Error) || !("code" in error)) throw error
    const what =
      name === "env" && !isBusybox(process)
        ? `${process.argv[0]}: '${argv[0]?.replaceAll("\r", "\\r")}'`
        : `${name}: can't execute '${argv[0]}'`
    yield* process.write(`${what}: ${error.message}\n`, 2)
    return error.code === "ENOENT" ? 127 : 126
  }
}

/** `gosu redis redis-server`, `su-exec`: another user's program. */
export function* asUser(process: Process, [name = "", ...argv]: ReadonlyArray<string>): Run<number> {
  const user = userOf(process.files, name)
  if (user === undefined || !isCapable(process.user, "CAP_SETUID")) {
    yield* complain(process, user ? "operation not permitted" : `unknown user ${name}`)
    return 1
  }
  process.user = { ...process.user, uid: user.uid, gid: user.gid, groups: user.groups ?? [] }
  process.files = process.files.as(process.user)
  process.env.set("HOME", user.home)
  return yield* replaced(process, argv)
}

/** `su postgres -c 'psql ...'`: another user's shell, which only root gets here. `-` and `-l`: as if he had logged in. */
export function* su(process: Process, { options, operands }: CommandLine): Run<number> {
  const logsIn = options.has("l") || options.has("login") || operands[0] === "-"
  const [name = "root", ...args] = operands.filter((word) => word !== "-")
  const user = userOf(process.files, name)
  if (user === undefined || !isCapable(process.user, "CAP_SETUID")) {
    const why = process.user.uid === 0 ? "setuid: Operation not permitted" : "must be suid to work properly"
    yield* complain(process, user ? why : `unknown user ${name}`)
    return 1
  }
  const command = options.get("c")
  const shell = options.get("s") || user.shell || "/bin/sh"
  if (logsIn) {
    process.env.clear()
    process.env.set("PATH", user.uid === 0 ? "/sbin:/usr/sbin:/bin:/usr/bin" : "/bin:/usr/bin")
    const hasHome = process.files.find(user.home)?.type === "folder"
    if (!hasHome) yield* complain(process, `can't change directory to '${user.home}'`)
    process.directory = hasHome ? user.home : "/"
  }
  if (logsIn || user.uid !== 0) for (const key of ["USER", "LOGNAME"]) process.env.set(key, user.name)
  process.env.set("SHELL", shell)
  return yield* asUser(process, [name, shell, ...(command ? ["-c", command] : []), ...args])
}

/** A first process that passes signals on, and ends with its child. */
export function* init(process: Process, args: ReadonlyArray<string>): Run<number> {
  const argv = args[0] === "--" ? args.slice(1) : args.filter((arg, at) => !(at === 0 && /^-[gsvwp]+$/.test(arg)))
  for (const signal of signalNames.keys()) process.handlers.set(signal + 1, "catch")
  const command = argv[0] === "--" ? argv.slice(1) : argv
  try {
    process.kernel.load(process, command)
  } catch (error) {
    if (!(error instanceof SystemError)) throw error
    const exitCode = error.code === "ENOENT" ? 127 : 126
    return yield* fail(process, `[FATAL tini (2)] exec ${command[0]} failed: ${error.message}`, exitCode)
  }
  const child = process.spawn(command)
  child.group = child.pid
  if (process.terminal) process.terminal.foreground = child.pid
  for (;;) {
    for (let signal = process.pending.shift(); signal !== undefined; signal = process.pending.shift())
      process.kernel.deliver(child, signal)
    if (child.exitCode !== undefined) return child.exitCode
    yield* process.pause()
  }
}

export function* timeout(process: Process, { options, operands }: CommandLine): Run<number> {
  const [duration = "0", ...argv] = operands
  const signal = signalNumber(options.get("s") ?? options.get("signal") ?? "TERM") ?? 15
  const child = process.spawn(argv)
  const end = process.kernel.now + (durationOf(duration) ?? 0)
  const waiter = process.fork(function* (alarm) {
    yield* alarm.sleep(end - alarm.kernel.now)
    process.kernel.deliver(child, signal)
    return 0
  })
  const code = (yield* process.wait(child)) ?? 0
  const isOver = waiter.exitCode !== undefined || process.kernel.now >= end
  process.kernel.exit(waiter, 0)
  return isOver && child.killed
    ? signal === 9
      ? 137
      : options.has("preserve-status")
        ? code
        : busyboxCode(process, code)
    : code
}

/** Busybox ends by the signal, too; others with 124. */
function busyboxCode(process: Process, code: number): number {
  process.killed = isBusybox(process)
  return process.killed ? code : 124
}

/** `nsenter -t 1 -m -u sh`: with `--pid host` the first process is the simulated host's, otherwise the container's own. */
export function* nsenter(process: Process, line: CommandLine): Run<number> {
  if (!isCapable(process.user, "CAP_SYS_ADMIN"))
    return yield* fail(process, "nsenter: reassociate to namespace failed: Operation not permitted")
  if (optionOf(line, "t", "target") !== "1") return yield* fail(process, "nsenter: only the target 1 is simulated")
  const host = process.kernel.host?.namespaces
  if (host && hasOption(line, "u", "uts", "a", "all")) process.hostname = host.hostname
  if (host && hasOption(line, "m", "mount", "a", "all")) {
    const own = process.files.mounts().filter(({ path }) => path === "/dev" || path === "/proc")
    process.files = new FileSystem([...host.files().mounts(), ...own], () => process.kernel.wallClock, process.user)
    process.directory = "/"
  }
  return yield* replaced(process, line.operands.length > 0 ? line.operands : ["sh"])
}
