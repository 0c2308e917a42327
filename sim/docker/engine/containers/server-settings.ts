import type { Process } from "../../kernel/process.ts"

/** Where servers take their port from: an option, else the last matching line of their config file, else a variable. */
const table: ReadonlyArray<{
  readonly names: RegExp
  readonly option: RegExp
  readonly line?: RegExp
  readonly variable?: string
}> = [
  { names: /^(redis|valkey)-server$/, option: / --port (\d+)/, line: /^(?:.*\n)?port +(\d+)/s },
  {
    names: /^postgres$/,
    option: / (?:-p ?|-c ?port=|--port=)(\d+)/,
    line: /^(?:.*\n)?port *= *(\d+)/s,
    variable: "PGPORT",
  },
  { names: /^(mysqld|mariadbd)$/, option: / (?:-P ?|--port[= ])(\d+)/, variable: "MYSQL_TCP_PORT" },
  { names: /^mongod$/, option: / --port[= ](\d+)/, line: /^ +port: *(\d+)/m },
  { names: /^memcached$/, option: / (?:-p ?|--port=)(\d+)/ },
]

/** The arguments that Redis Stack's start script gives its server. `command` is the container's own, which replaces that script. */
export function redisStackArguments(
  image: string,
  command: ReadonlyArray<string>,
  env: () => ReadonlyMap<string, string>,
): ReadonlyArray<string> {
  const runsScript = command.length === 0 || command.some((word) => word.includes("/entrypoint.sh"))
  if (!/(^|\/)redis\/redis-stack(-server)?([:@]|$)/.test(image) || !runsScript) return []
  // The script expands the variable without quotes, so a shell only splits it.
  return ["/redis-stack.conf", ...(env().get("REDIS_ARGS")?.match(/\S+/g) ?? [])]
}

/** The text of the `.conf` file that an argument names. */
export function settingsOf(process: Process, args: ReadonlyArray<string>): string {
  const path = args.find((word) => word.endsWith(".conf"))?.replace(/.*=/, "")
  const entry = path ? process.files.find(process.path(path)) : undefined
  return entry?.type === "file" ? entry.data : ""
}

/** The settings that a server is given, on its command line or in its `.conf` file, and that the simulation does not read. */
export function ignoredSettings(process: Process, args: ReadonlyArray<string>): ReadonlyArray<string> {
  if (!table.some(({ names }) => names.test(process.name))) return []
  const options = args.flatMap((word, at) => (args[at - 1] === "-c" || /^-(?!c$)/.test(word) ? word : []))
  const lines = settingsOf(process, args).match(/^[a-z][\w-]*/gim) ?? []
  const names = [...options, ...lines].map((word) => word.replace(/[=\s].*/s, ""))
  return [...new Set(names)].filter(
    (name) => !/^-*(port|[pP]\d*|requirepass|save|appendonly|daemonize|config(_file)?)$/i.test(name),
  )
}

/** The configured port, if it overrides the image's default. */
export function chosenPort(process: Process, args: ReadonlyArray<string>): number | undefined {
  const { option, line, variable = "" } = table.find(({ names }) => names.test(process.name)) ?? {}
  const given = option?.exec(` ${args.join(" ")}`) ?? line?.exec(settingsOf(process, args))
  return Number(given?.[1] ?? process.env.get(variable)) || undefined
}
