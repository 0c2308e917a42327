import { durationOf } from "../../docker/engine/duration.ts"
import type { CommandLine } from "../../docker/engine/options.ts"
import { parseOptions } from "../../docker/engine/options.ts"
import { humanSize } from "../../docker/engine/size.ts"
import { groupName, userName, userOf } from "../../docker/files/users.ts"
import type { Process, Program, Run } from "../../docker/kernel/process.ts"
import { ShellError } from "../shell/control.ts"
import { kill } from "../shell/jobs.ts"
import { testWords } from "../shell/test.ts"
import { accountTools } from "./accounts.ts"
import { date, formatTime } from "./date.ts"
import { expr } from "./expression.ts"
import { hostname, ifconfig, ip, mount } from "./interfaces.ts"
import { asUser, env, init, nsenter, replaced, su, timeout } from "./launch.ts"
import { echo, printf } from "./print.ts"
import { finder, ps, top } from "./processes.ts"
import { complain, told, tool } from "./tool.ts"
import { xargs } from "./xargs.ts"

function* sleep(process: Process, args: ReadonlyArray<string>): Run<number> {
  const wrong = args.find((arg) => durationOf(arg) === undefined)
  if (args.length === 0 || wrong !== undefined) {
    yield* complain(process, wrong === undefined ? "missing operand" : `invalid number '${wrong}'`)
    return 1
  }
  yield* process.sleep(args.reduce((sum, arg) => sum + (durationOf(arg) ?? 0), 0))
  return 0
}

function* id(process: Process, { options, operands: [name] }: CommandLine): Run<number> {
  const { files, user: own } = process
  const user = name === undefined ? own : userOf(files, name)
  if (user === undefined) {
    yield* complain(process, `unknown user ${name}`)
    return 1
  }
  const groups = [...new Set([user.gid, ...(user.groups ?? [])])].map((gid) => [`${gid}`, groupName(files, gid)])
  const ids = { u: [[`${user.uid}`, userName(files, user.uid)]], g: groups.slice(0, 1), G: groups }
  const named = (all: typeof groups) =>
    all.map(([number, text]) => (text === number ? text : `${number}(${text})`)).join(",")
  const [, asked] = Object.entries(ids).find(([letter]) => options.has(letter)) ?? []
  const text =
    asked?.map((one) => one[options.has("n") ? 1 : 0]).join(" ") ??
    `uid=${named(ids.u)} gid=${named(ids.g)} groups=${named(ids.G)}`
  yield* process.write(`${text}\n`)
  return 0
}

function* test(process: Process, args: ReadonlyArray<string>): Run<number> {
  const words = process.name === "[" ? args.slice(0, -1) : args
  try {
    return testWords(process, words) ? 0 : 1
  } catch (error) {
    if (!(error instanceof ShellError)) throw error
    yield* complain(process, error.message)
    return 2
  }
}

function uname({ hostname: n }: Process, { options }: CommandLine): string {
  const parts = { s: "Linux", n, r: "6.1.0", v: "#1 SMP", m: "x86_64", o: "GNU/Linux" }
  const shown = Object.entries(parts).filter(([letter]) => options.has("a") || options.has(letter))
  return `${shown.length > 0 ? shown.map(([, text]) => text).join(" ") : parts.s}\n`
}

const printenv: Program = tool(function* (process, { operands }) {
  const values = operands.flatMap((name) => process.env.get(name) ?? [])
  for (const line of operands.length > 0 ? values : [...process.env].map((pair) => pair.join("=")))
    yield* process.write(`${line}\n`)
  return Number(values.length < operands.length)
})

/** With an operand, only the variables that it names are replaced. */
const envsubst: Program = tool(function* (process, { options, operands: [format] }) {
  const variable = /\$(?:([A-Za-z_]\w*)|\{([A-Za-z_]\w*)\})/g
  const named =
    format === undefined ? undefined : [...format.matchAll(variable)].map(([, bare, braced]) => bare ?? braced)
  if (options.has("v") || options.has("variables")) {
    for (const name of named ?? []) yield* process.write(`${name}\n`)
    return 0
  }
  const replace = (whole: string, bare: string | undefined, braced: string): string =>
    named?.includes(bare ?? braced) === false ? whole : (process.env.get(bare ?? braced) ?? "")
  yield* process.write((yield* process.readAll()).replace(variable, replace))
  return 0
})

const which: Program = tool(function* (process, { operands }) {
  let status = 0
  for (const name of operands) {
    const path = (process.env.get("PATH") ?? "")
      .split(":")
      .map((folder) => `${folder}/${name}`)
      .find((one) => process.files.find(one)?.type === "file" && process.files.may(one, 1))
    if (path === undefined) status = 1
    else yield* process.write(`${path}\n`)
  }
  return status
})

const stty: Program = tool(function* (process, { operands }) {
  const { terminal } = process
  if (terminal === undefined) {
    yield* complain(process, "standard input: Not a tty")
    return 1
  }
  for (const word of operands) {
    if (/^-?echo$/.test(word)) terminal.echo = !word.startsWith("-")
    else if (word === "raw" || word === "-icanon") terminal.canonical = false
    else if (word === "sane" || word === "icanon") terminal.canonical = terminal.echo = true
    else if (word === "size") yield* process.write(`${terminal.rows} ${terminal.columns}\n`)
  }
  return 0
})

/** The precision of `date -I` is part of the option's own word. */
const withIsoOption = (word: string): ReadonlyArray<string> =>
  word.replace(/^-(u?)(?:I|-iso-8601=?)(\w*)$/, (_, utc, precision) => `${utc && "-u\0"}--I=${precision}`).split("\0")

export const status = (code: number): Program =>
  // biome-ignore lint/correctness/useYield: a program as the others
  function* () {
    return code
  }

/** Tools for processes, users, the clock and the host. */
export const systemTools: ReadonlyMap<string, Program> = new Map([
  ["true", status(0)],
  ["false", status(1)],
  ["echo", echo],
  ["printf", printf],
  ["test", test],
  ["[", test],
  ["expr", expr],
  ["sleep", sleep],
  ["env", env],
  ["printenv", printenv],
  ["envsubst", envsubst],
  ["pwd", told(({ directory }) => `${directory}\n`)],
  ["gosu", asUser],
  ["su", tool(su, "cs")],
  ...["nohup", "setsid"].map(
    (name) => [name, (process: Process, args: ReadonlyArray<string>) => replaced(process, args)] as const,
  ),
  ["su-exec", asUser],
  ["tini", init],
  ["dumb-init", init],
  ["docker-init", init],
  ["timeout", tool(timeout, [..."sk", "signal", "kill-after"], true)],
  ["kill", (process, args) => kill(process, args)],
  ...["killall", "pkill", "pgrep", "pidof"].map((name) => [name, finder] as const),
  ["ps", tool(ps, "o")],
  ["top", tool(top, "nd")],
  ["id", tool(id)],
  [
    "whoami",
    tool(function* (process) {
      const { uid } = process.user
      const name = userName(process.files, uid)
      if (name !== String(uid)) yield* process.write(`${name}\n`)
      else yield* complain(process, `unknown uid ${uid}`)
      return name === String(uid) ? 1 : 0
    }),
  ],
  ["groups", tool((process, { operands }) => id(process, parseOptions(["-Gn", ...operands], [])))],
  ["who", told(() => "")],
  ["hostname", tool(hostname)],
  ["ip", tool(ip)],
  ["ifconfig", tool(ifconfig)],
  ["nsenter", tool(nsenter, ["t", "target"], true)],
  ["mount", tool(mount, "to")],
  ["umount", tool(mount)],
  ...accountTools,
  ["uname", told(uname)],
  ["arch", told(() => "x86_64\n")],
  ["nproc", told(({ kernel }) => `${Math.max(1, Math.ceil(kernel.cpus))}\n`)],
  ["date", (process, args) => tool(date, "dr")(process, args.flatMap(withIsoOption))],
  [
    "uptime",
    told(
      ({ kernel }) =>
        ` ${formatTime("%H:%M:%S", kernel.wallClock)} up 1 day,  0 users,  load average: 0.00, 0.00, 0.00\n`,
    ),
  ],
  [
    "free",
    told(({ kernel: { memory, memoryLimit } }, { options }) => {
      const show = (bytes: number): string =>
        (options.has("h")
          ? humanSize(bytes, true)
          : String(Math.floor(bytes / (options.has("m") ? 2 ** 20 : 1_024)))
        ).padStart(12)
      return `              total        used        free\nMem:   ${show(memoryLimit)}${show(memory)}${show(memoryLimit - memory)}\n`
    }),
  ],
  [
    "tty",
    tool(function* (process) {
      yield* process.write(process.terminal ? "/dev/pts/0\n" : "not a tty\n")
      return process.terminal ? 0 : 1
    }),
  ],
  ["stty", stty],
  ["which", which],
  ["xargs", xargs],
  ["clear", told(() => "\x1b[H\x1b[J")],
])
