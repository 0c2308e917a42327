import { descope, type StackSpecs } from "../../compose/index.ts"
import type { ContainerSpec } from "../../core/model/container-spec.ts"
import { commandOf } from "./known-images.ts"
import { takesNoRequests } from "./roles.ts"

/** By service, what it needs to answer. */
export type Calls = ReadonlyMap<string, ReadonlyArray<string>>

const storeUrl = /^(jdbc:|(postgres(ql)?|mysql2?|mariadb|mongodb|rediss?|amqps?|nats|mssql|sqlserver)(\+\w+)?:\/\/)/i
const storeVariable =
  /(^|_)(DB|DATABASE|DATASOURCE|PG|POSTGRES(QL|DB)?|MYSQL|MARIADB|MONGO(DB)?|REDIS|AMQP|RABBITMQ|BROKER|KAFKA|ELASTICSEARCH)_*(HOST(NAME|S)?|UR[LI]|DSN|ADDR(ESS)?|SERVER|BROKERS|BOOTSTRAP_SERVERS)(_FILE)?$|^ConnectionStrings__/i

/** A database or broker outside the stack that a variable, an option or a secret names. It goes by that name: the value may be secret. */
export function outsideCalls(spec: ContainerSpec, { services, namespace }: StackSpecs): ReadonlyArray<string> {
  const { Env = [], Secrets = [] } = spec
  const options = [...commandOf(spec).matchAll(/(--?[\w.-]+)[= ]["']?(\w[\w:+]*:\/\/\S+)/g)]
  const secrets = Secrets.map(({ File }) => File?.Name.split("/").at(-1) ?? "")
  const inside = new Set([
    "localhost",
    "127.0.0.1",
    "sqlite",
    "sqlite3",
    "file",
    "h2",
    ...services.map(({ Name }) => descope(namespace, Name)),
  ])
  for (const pair of [...Env, ...options.map(([, name, url]) => `${name}=${url}`), ...secrets]) {
    const [, name = "", value = ""] = /^([\w.-]+)=?(.*)$/s.exec(pair) ?? []
    const [host = ""] = value.replace(/^(?!sqlite|file)[\w:+]+:\/\/(.*@)?/, "").split(/[:/?,;]/)
    if ((storeUrl.test(value) || storeVariable.test(name)) && !inside.has(host.replace(/^tasks\./, "")))
      return [`the server in ${name}`]
  }
  return []
}

/** Variables whose value may be a service's name by chance: POSTGRES_USER=app. */
const noAddress =
  /^(\w*(USER(NAME)?|PASS(WORD)?|SECRET|TYPE|ROLE|MODE|ENV|(DB|DATABASE|SERVICE|APP|PROJECT)_?NAME)|(POSTGRES(QL)?|MYSQL|MARIADB|MONGO\w*|DB)_(DB|DATABASE))=[\w-]*$/i

/** The words of a command that may be addresses: a bare name is one only after an option or a program that takes a host. */
const addressesIn = (command: string): ReadonlyArray<string> =>
  command
    .split(/[\s;"']+/)
    .filter(
      (word, i, words) =>
        /[:/=@,]/.test(word) ||
        /^(-[hHz]|--?[\w.-]*(host\w*|server|addr\w*|join|master|slaveof|replicaof)|nc|ping|curl|wget|-q?O-)$/.test(
          words[i - 1] ?? "",
        ),
    )

/**
 * Which services call which: those whose names stand in its environment or command as a host, and those that the file says it depends on, unless they
 * take no requests.
 */
export function guessCalls(stack: StackSpecs, dependsOn: Calls): Calls {
  const named = servicesNamed(stack, (spec) => [
    ...(spec.Env ?? []).flatMap((pair) => (noAddress.test(pair) ? [] : pair.slice(pair.indexOf("=") + 1))),
    ...addressesIn(commandOf(spec)),
  ])
  const deaf = stack.services.flatMap(({ Name, TaskTemplate: { ContainerSpec = {} } }) => {
    const name = descope(stack.namespace, Name)
    return takesNoRequests(name, ContainerSpec) ? name : []
  })
  const awaited = (name: string): ReadonlyArray<string> =>
    dependsOn.get(name)?.filter((one) => !deaf.includes(one)) ?? []
  return new Map([...named].map(([name, others]) => [name, [...new Set([...awaited(name), ...others])]]))
}

/** Which services' containers run commands that ask others, such as a script that waits for a database. */
export const programCalls = (stack: StackSpecs): Calls =>
  servicesNamed(stack, ({ Command = [], Args = [], Healthcheck }) => [
    ...Command,
    ...Args,
    ...(Healthcheck?.Test ?? []),
  ])

/** By service, the others whose names stand in these words of it as a host. */
function servicesNamed(stack: StackSpecs, wordsOf: (spec: ContainerSpec) => ReadonlyArray<string>): Calls {
  const services = stack.services.map(({ Name, TaskTemplate: { ContainerSpec = {}, Networks = [] } }) => ({
    name: descope(stack.namespace, Name),
    text: wordsOf(ContainerSpec).join("\n"),
    networks: new Map(Networks.map(({ Target, Aliases = [] }) => [Target, Aliases])),
  }))
  const patterns = new Map<string, RegExp>()
  const isNamed = (host: string, text: string): boolean => {
    const pattern = patterns.get(host) ?? hostPattern(host)
    patterns.set(host, pattern)
    return pattern.test(text)
  }
  return new Map(
    services.map(({ name, text, networks }) => {
      const others = services.filter(
        (other) =>
          other.name !== name &&
          text !== "" &&
          [...other.networks].some(
            ([id, aliases]) => networks.has(id) && [other.name, ...aliases].some((host) => isNamed(host, text)),
          ),
      )
      return [name, others.map((other) => other.name)]
    }),
  )
}

/** The name as a whole value, with a port, or after "//" or "@" as in a URL. */
const hostPattern = (name: string): RegExp => {
  const word = name.replace(/[.*+?^${}()|[\]\\]/g, "\\$&")
  return new RegExp(`(^|[\\n,;= ]|//|@)${word}(:\\d|[/\\n,; ]|$)`)
}
