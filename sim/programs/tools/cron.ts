import type { Instant } from "../../../core/instant.ts"
import type { CommandLine } from "../../docker/engine/options.ts"
import type { FileSystem } from "../../docker/files/file-system.ts"
import { userName, userOf } from "../../docker/files/users.ts"
import type { Process, Program, Run } from "../../docker/kernel/process.ts"
import { makeFolders } from "./copy.ts"
import { fail, hasOption, optionOf, readInputs, tool } from "./tool.ts"

const spool = "/var/spool/cron/crontabs"
const minute_ms = 60_000

const shortcuts: Readonly<Record<string, string>> = {
  hourly: "0 * * * *",
  daily: "0 0 * * *",
  weekly: "0 0 * * 0",
  monthly: "0 0 1 * *",
}

/** Whether a field such as "1-5,10-50/20" has a number. */
const has = (field: string, value: number, least: number): boolean =>
  field.split(",").some((part) => {
    const [range = "", step = "1"] = part.split("/")
    const [from = least, to = from] = range === "*" ? [least, Number.POSITIVE_INFINITY] : range.split("-").map(Number)
    return value >= from && value <= to && (value - from) % Number(step) === 0
  })

function isDue(
  [minute = "", hour = "", day = "", month = "", weekday = ""]: ReadonlyArray<string>,
  at: Instant,
): boolean {
  const date = new Date(at)
  const days = [has(day, date.getUTCDate(), 1), has(weekday.replace(/^7$/, "0"), date.getUTCDay(), 0)]
  const isDay = day.startsWith("*") || weekday.startsWith("*") ? !days.includes(false) : days.includes(true)
  return (
    isDay &&
    has(minute, date.getUTCMinutes(), 0) &&
    has(hour, date.getUTCHours(), 0) &&
    has(month, date.getUTCMonth() + 1, 1)
  )
}

const tablesIn = (files: FileSystem, folder: string): ReadonlyArray<readonly [name: string, text: string]> =>
  (files.find(folder)?.type === "folder" ? files.list(folder) : []).flatMap(([name, entry]) =>
    entry.type === "file" ? [[name, entry.data] as const] : [],
  )

/** Starts what is due. busybox's jobs have its variables and outputs; Debian's have neither, and its system tables name a user in each line. */
function startJobs(process: Process, folders: ReadonlyArray<string>, at: Instant): void {
  const { files } = process
  const isDebian = process.name === "cron"
  const system = isDebian
    ? [...tablesIn(files, "/etc/cron.d"), ...tablesIn(files, "/etc").filter(([name]) => name === "crontab")]
    : []
  for (const [owner, text] of [
    ...folders.flatMap((one) => tablesIn(files, one)),
    ...system.map(([, text]) => ["", text]),
  ]) {
    const env = new Map(isDebian ? [["PATH", "/usr/bin:/bin"]] : process.env)
    for (const line of text?.split("\n") ?? []) {
      const [, name, value = ""] = /^(\w+)\s*=\s*"?(.*?)"?$/.exec(line) ?? []
      if (name) env.set(name, value)
      const plain = line
        .trim()
        .replace(/^@(\w+)/, (whole, word) => (Object.hasOwn(shortcuts, word) && shortcuts[word]) || whole)
      const [, schedule, rest = ""] = /^([*\d]\S*(?:\s+\S+){4})\s+(.*)/.exec(plain) ?? []
      const [account, command = ""] = owner ? [owner, rest] : rest.split(/\s+(.*)/)
      const user = schedule && isDue(schedule.split(/\s+/), at) ? userOf(files, account ?? "") : undefined
      if (user === undefined || !process.kernel.canFork) continue
      const job = process.spawn(["/bin/sh", "-c", command], new Map([...env, ["HOME", user.home]]))
      job.user = { ...process.user, ...user }
      job.files = files.as(job.user)
      if (files.find(user.home)?.type === "folder") job.directory = user.home
      if (isDebian) for (const fd of [1, 2]) job.setDescriptor(fd, process.open("/dev/null", "write"))
      // Nobody waits for it.
      process.children.delete(job)
    }
  }
}

function* cron(process: Process, line: CommandLine): Run<number> {
  const given = optionOf(line, "c")
  function* schedule(daemon: Process): Run<number> {
    for (;;) {
      const next = (Math.floor(daemon.kernel.wallClock / minute_ms) + 1) * minute_ms
      yield* daemon.sleep(next - daemon.kernel.wallClock)
      // The clock may have been set meanwhile.
      const { wallClock } = daemon.kernel
      if (wallClock >= next) startJobs(daemon, given ? [given] : [spool, "/etc/crontabs"], wallClock)
    }
  }
  if (hasOption(line, "f")) return yield* schedule(process)
  process.fork(schedule)
  return 0
}

function* crontab(process: Process, line: CommandLine): Run<number> {
  const { files } = process
  const user = optionOf(line, "u") ?? userName(files, process.user.uid)
  const path = `${spool}/${user}`
  if (hasOption(line, "e")) return yield* fail(process, "crontab: not simulated: an editor")
  if (!hasOption(line, "l", "r")) {
    const { text, failed } = yield* readInputs(process, line.operands)
    if (failed) return 1
    makeFolders(process, spool)
    files.write(path, text)
  } else if (!files.find(path)) return yield* fail(process, `no crontab for ${user}`)
  else if (hasOption(line, "l")) yield* process.write(files.read(path))
  else files.remove(path)
  return 0
}

export const cronTools: ReadonlyArray<readonly [string, Program]> = [
  ["cron", tool(cron, "L")],
  ["crond", tool(cron, "ldLc")],
  ["crontab", tool(crontab, "uc")],
]
