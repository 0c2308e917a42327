// The passwords in the commands of a task.
import { hooksOf } from "../model/labels/values/hooks.ts"
import type { TaskSpec } from "../model/task-spec.ts"
import { secretArgumentsOf } from "./flags.ts"
import { randomPartsOf } from "./random-parts.ts"
import { settingOf } from "./settings.ts"
import { valuesOfSecret, valuesOfSetting } from "./values.ts"

/** Patterns for the passwords of clients whose flags have no telling name. */
const clientPasswords: ReadonlyArray<RegExp> = [
  /\b(?:mysql|mariadb)[\w-]* [^;|&\n]{0,300}?(?<=\s)-p["']?([^\s"']+)/g,
  /\b(?:redis|valkey|keydb)-cli [^;|&\n]{0,300}?(?<=\s)(?:-a|auth|AUTH) ["']?([^\s"']+)/g,
  /\b(?:echo|printf) (?:-\w+ )?["']AUTH ([^\s"'\\]+)/g,
  /\b(?:mongo(?:sh|dump|restore)?|cypher-shell|cqlsh|rabbitmqadmin) [^;|&\n]{0,300}?(?<=\s)-p ["']?([^\s"']+)/g,
  /\b(?:sqlcmd|mosquitto_[ps]ub) [^;|&\n]{0,300}?(?<=\s)-P ?["']?([^\s"']+)/g,
  /\bldap[a-z]+ [^;|&\n]{0,300}?(?<=\s)-w ?["']?([^\s"']+)/g,
  /\bsqlplus (?:-\w+ ){0,5}["']?\w+\/([^\s"'@]+)/g,
  /\bcurl [^;|&\n]{0,300}?(?<=\s)(?:-[fgikLNsSv46]*[uU] ?|--(?:proxy-)?user )["']?[^\s:]*:([^\s"']+)/g,
]

/** Whether a flag's value only says where the secret is: a variable, a shell's substitution or a file. */
const isReference = (value: string): boolean =>
  /^\$(\(|\{?[A-Z_][A-Z\d_]*\}?$)/.test(value) || (/^\.?(\/[\w.-]+){2,}$/.test(value) && !hasRandomPart(value))

const hasRandomPart = (value: string): boolean => !randomPartsOf(value).next().done

/** The texts to hide for a command: the values of its secret flags, and the passwords of its URLs and settings. */
export function secretsInWords(words: ReadonlyArray<string>): ReadonlyArray<string> {
  const line = words.join(" ")
  const ofClients = clientPasswords.flatMap((pattern) => [...line.matchAll(pattern)].map(([, value = ""]) => value))
  const flagged = [...secretArgumentsOf(words), ...ofClients].filter((value) => !isReference(value))
  const inWords = words.flatMap((value) => [...valuesOfSetting({ name: "", value })])
  return [...flagged.flatMap((value) => [...valuesOfSecret(value)]), ...inWords.filter((value) => !isReference(value))]
}

/** The texts to hide for a task's command, health check and hooks, and for what its variables name as a secret. */
export function secretsInCommands(spec: TaskSpec | undefined): ReadonlyArray<string> {
  const { Command = [], Args = [], Env = [], Healthcheck } = spec?.ContainerSpec ?? {}
  const { PreStart = [], PostStart = [], PreStop = [] } = hooksOf(spec)
  const hooks = [...PreStart, ...PostStart, ...PreStop]
  const variables = [...Env, ...hooks.flatMap((hook) => hook.Env ?? [])].map(settingOf)
  const commands = [[...Command, ...Args], Healthcheck?.Test ?? [], ...hooks.map(({ Cmd = [] }) => Cmd)]
  const named = variables.flatMap((setting) => [...valuesOfSetting(setting)])
  return [...named, ...[...commands, ...variables.map(({ value }) => [value])].flatMap(secretsInWords)]
}
