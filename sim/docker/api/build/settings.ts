import type { Healthcheck } from "../../../../core/model/container-spec.ts"
import type { ImageSettings } from "../../engine/images/image.ts"
import { signalNumber } from "../../kernel/signals.ts"
import type { Instruction } from "./instruction.ts"
import { expand, splitWords, type Variables } from "./words.ts"

/** An image's settings and history entry after an instruction that changes no files. */
export interface Changed {
  readonly settings: ImageSettings
  readonly step: string
}

export const defaultShell: ReadonlyArray<string> = ["/bin/sh", "-c"]

/**
 * Applies an instruction to an image's settings. `hasCommand` means that this stage has set its own command. Returns
 * Docker's error as a string, or undefined for an instruction that runs or copies something.
 */
export function changedSettings(
  settings: ImageSettings,
  { name, text, json, flags }: Instruction,
  variables: Variables,
  hasCommand = false,
): Changed | string | undefined {
  const words = () => (json ?? splitWords(text)).map((word) => expand(word, variables))
  const told = (more: ImageSettings, shown: string): Changed => ({
    settings: { ...settings, ...more },
    step: `${name} ${shown}`,
  })
  switch (name) {
    case "ENV": {
      const pairs = pairsOf(text, variables)
      const names = new Set(pairs.map(([key]) => key))
      const kept = (settings.Env ?? []).filter((pair) => !names.has(pair.replace(/=.*$/s, "")))
      const given = pairs.map(([key, value]) => `${key}=${value}`)
      return told({ Env: [...kept, ...given] }, given.join(" "))
    }
    case "LABEL": {
      const pairs = pairsOf(text, variables)
      return told(
        { Labels: { ...settings.Labels, ...Object.fromEntries(pairs) } },
        pairs.map(([key, value]) => `${key}=${value}`).join(" "),
      )
    }
    case "CMD":
    case "ENTRYPOINT": {
      const line = json ?? (text === "" ? [] : [...(settings.Shell ?? defaultShell), text])
      const shown = JSON.stringify(line).replaceAll('","', '" "')
      // An entrypoint removes the inherited command.
      const { Cmd, ...others } = settings
      return name === "CMD"
        ? told({ Cmd: line }, shown)
        : {
            settings: { ...others, Entrypoint: line, ...(hasCommand && Cmd && { Cmd }) },
            step: `ENTRYPOINT ${shown}`,
          }
    }
    case "EXPOSE": {
      const ports = words().flatMap(portsOf)
      const wrong = ports.find((port) => !/^\d+\/(tcp|udp|sctp)$/.test(port))
      if (wrong) return `Invalid containerPort: ${wrong.replace(/\/.*$/, "")}`
      return told(
        { ExposedPorts: { ...settings.ExposedPorts, ...Object.fromEntries(ports.map((port) => [port, {}])) } },
        words().join(" "),
      )
    }
    case "USER":
      return told({ User: words()[0] ?? "" }, words()[0] ?? "")
    case "STOPSIGNAL":
      if (!text.includes("$") && signalNumber(text) === undefined) return `invalid signal: ${text}`
      return told({ StopSignal: words()[0] ?? "" }, words()[0] ?? "")
    case "VOLUME":
      return told(
        { Volumes: { ...settings.Volumes, ...Object.fromEntries(words().map((path) => [path, {}])) } },
        `[${words().join(" ")}]`,
      )
    case "SHELL":
      return json ? told({ Shell: json }, `[${json.join(" ")}]`) : "SHELL requires the arguments to be in JSON form"
    case "HEALTHCHECK": {
      const check = healthcheckOf(text, flags, settings)
      return typeof check === "string" ? check : told({ Healthcheck: check }, goText(check))
    }
    case "ONBUILD":
      return /^(ONBUILD|FROM|MAINTAINER)\b/i.test(text)
        ? `${text.split(/\s/)[0]?.toUpperCase()} isn't allowed as an ONBUILD trigger`
        : told({ OnBuild: [...(settings.OnBuild ?? []), text] }, text)
    case "MAINTAINER":
      return told({}, text)
    default:
      return undefined
  }
}

/** A health check as Go prints the struct. */
const goText = ({ Test = [], Interval, Timeout, StartPeriod, StartInterval, Retries = 0 }: Healthcheck): string => {
  const spans = [Interval, Timeout, StartPeriod, StartInterval].map((span = 0) => `${span / 1e9}s`)
  return `&{[${Test.join(" ")}] ${spans.join(" ")} ${Retries}}`
}

/** Parses `KEY=value ...`, or the older `KEY value`. */
function pairsOf(text: string, variables: Variables): ReadonlyArray<readonly [key: string, value: string]> {
  const words = splitWords(text)
  if (words[0]?.includes("="))
    return words.map((word) => {
      const at = word.indexOf("=")
      return [expand(word.slice(0, at), variables), expand(word.slice(at + 1), variables)]
    })
  const [, key = "", value = ""] = /^(\S+)\s*(.*)$/s.exec(text) ?? []
  return [[key, expand(value, variables)]]
}

/** What is wrong with the pairs of an instruction. */
export function pairsError({ name, text }: Instruction): string | undefined {
  if (!/^(ENV|LABEL)$/.test(name)) return undefined
  const words = splitWords(text)
  if (!words[0]?.includes("=")) return words.length === 1 ? `${name} must have two arguments` : undefined
  const wrong = words.find((word) => !word.includes("="))
  if (wrong) return `Syntax error - can't find = in ${JSON.stringify(wrong)}. Must be of the form: name=value`
  return words.some((word) => word.startsWith("=")) ? `${name} names can not be blank` : undefined
}

/** Expands a port range such as "8000-8002/udp". A host port before it is accepted, and has no effect. */
function portsOf(text: string): ReadonlyArray<string> {
  const [range = "", protocol = "tcp"] = text.replace(/^[\d.:-]*:/, "").split("/")
  const [from = "", to = from] = range.split("-")
  const count = Math.min(Number(to) - Number(from) + 1, 65_536)
  return count > 0
    ? Array.from({ length: count }, (_, at) => `${Number(from) + at}/${protocol.toLowerCase()}`)
    : [`${range}/${protocol}`]
}

const units: Readonly<Record<string, number>> = { h: 3.6e12, m: 6e10, s: 1e9, ms: 1e6, us: 1e3, ns: 1 }

const nanos = (text: string): number => {
  let sum = 0
  for (const [, number, unit = ""] of text.matchAll(/([\d.]+)(h|ms?|s|us|ns)/g))
    sum += Number(number) * (units[unit] ?? 0)
  return sum
}

function healthcheckOf(
  text: string,
  flags: ReadonlyMap<string, string>,
  { Shell = defaultShell }: ImageSettings,
): Healthcheck | string {
  const [, kind = "", rest = ""] = /^(\S+)\s*(.*)$/s.exec(text) ?? []
  if (kind.toUpperCase() === "NONE") return { Test: ["NONE"] }
  if (kind.toUpperCase() !== "CMD") return `Unknown type ${JSON.stringify(kind.toUpperCase())} in HEALTHCHECK (try CMD)`
  if (rest === "") return "Missing command after HEALTHCHECK CMD"
  const wrong = [...flags].find(([name, value]) => name !== "retries" && !/^([\d.]+(h|ms?|s|us|ns))+$|^0$/.test(value))
  if (wrong) return `time: invalid duration ${JSON.stringify(wrong[1])}`
  let words: ReadonlyArray<string> | undefined
  try {
    const read: unknown = rest.startsWith("[") ? JSON.parse(rest) : undefined
    if (Array.isArray(read)) words = read.map(String)
  } catch {}
  const shell = Shell === defaultShell ? ["CMD-SHELL"] : ["CMD", ...Shell]
  const span = (name: string, key: string) => (flags.has(name) ? { [key]: nanos(flags.get(name) ?? "") } : {})
  return {
    Test: words ? ["CMD", ...words] : [...shell, rest],
    ...span("interval", "Interval"),
    ...span("timeout", "Timeout"),
    ...span("start-period", "StartPeriod"),
    ...span("start-interval", "StartInterval"),
    ...(flags.has("retries") && { Retries: Number(flags.get("retries")) || 0 }),
  }
}
