// Finds the network addresses in a service's variables, command, health check and config files.
import type { ContainerSpec } from "./container-spec.ts"
import { checkOf, commandOf, variableOf } from "./container-texts.ts"

export interface Address {
  readonly host: string
  readonly port?: number | undefined
  readonly scheme?: string | undefined
  /**
   * The service's key that contains the address: "environment.NAME", "command", "healthcheck", "configs" or "volumes".
   */
  readonly key: string
  /** Where the address was found, in words for a report: "DB_HOST", "its command", "/etc/nginx/nginx.conf". */
  readonly where: string
  /**
   * Whether the service surely connects to this address. If not, it may be the service's own public name, or only look
   * like a service name.
   */
  readonly isSure: boolean
  /** Whether the address's scheme or variable name shows that it belongs to a database or a queue. */
  readonly isStore?: boolean
  /** The names of the variables that hold the address's port, user and database, if those are separate variables. */
  readonly beside?: Readonly<Partial<Record<"port" | "user" | "database", string | undefined>>>
  /** The name of the database that the client opens at this address. */
  readonly database?: string | undefined
  /** The credentials for this address. Reports never show them. */
  readonly login?: { readonly user: string; readonly password: string }
}

/** The DNS names of services. */
type Names = Pick<ReadonlySet<string>, "has">

/** A config file, as the container sees it. */
export interface ContainerFile {
  readonly path: string
  readonly key: "configs" | "volumes"
  readonly text: string
}

const storeScheme = /^(jdbc:|postgres|mysql|mariadb|mongodb|rediss?$|amqps?$|nats$|mssql|sqlserver|memcached)/i
/** The port that clients use if a URL has none. */
const defaultPorts: ReadonlyArray<readonly [scheme: RegExp, port: number]> = [
  [/^http$/, 80],
  [/^(jdbc:)?postgres/, 5432],
  [/^(jdbc:)?(mysql|mariadb)/, 3306],
  [/^mongodb$/, 27017],
  [/^redis$/, 6379],
  [/^amqp$/, 5672],
]
const defaultPort = (scheme = ""): number | undefined => defaultPorts.find(([name]) => name.test(scheme))?.[1]

const webScheme = /^(https?|wss?|tcp|grpcs?|smtps?|ldaps?)$/i
const storeVariable =
  /(^|[_.])(DB|DATABASE|DATASOURCE|PG|POSTGRES(QL|DB)?|MYSQL|MARIADB|MONGO(DB)?|REDIS|AMQP|RABBIT(MQ)?|BROKER|KAFKA|ELASTIC(SEARCH)?|MEMCACHED?)\w*?(HOST(NAME|S)?|UR[LI]|DSN|ADDR(ESS)?|SERVERS?|BROKERS)$|^ConnectionStrings__/i
const hostVariable = /(HOST(NAME|S)?|SERVERS?|ADDR(ESS)?|ENDPOINT|BROKERS?|UPSTREAM|UR[LI]|DSN)$/i
/** Matches variables that say how others reach the service or whom it lets in, rather than what it connects to. */
const ownVariable =
  /^(SERVER_|APP_)?HOST(NAME)?$|VIRTUAL|VHOST|LETSENCRYPT|ALLOW|TRUST|BIND|LISTEN|ADVERTISE|PUBLIC|EXTERNAL|CORS|ORIGIN|REDIRECT|CALLBACK|ISSUER|NO_PROXY|ROOT_(HOST|URL)|(^|_)(SITE|FRONTEND|CLIENT)_URL|^(APP|BASE)_URL/i
/** The variables that build tools copy into code that runs in a browser. */
export const browserVariable = /^(NEXT_PUBLIC|NUXT_PUBLIC|REACT_APP|VUE_APP|VITE)_/
/** The variables whose values can match a service name without being a host: POSTGRES_USER=app. */
const plainVariable =
  /^(\w*(USER(NAME)?|PASS(WORD)?|SECRET|TYPE|ROLE|MODE|ENV|(DB|DATABASE|SERVICE|APP|PROJECT)_?NAME)|(POSTGRES(QL)?|MYSQL|MARIADB|MONGO\w*|DB)_(DB|DATABASE))$/i
const hostOption =
  /^(-[hHz]|-*[\w.-]*(host\w*|server|source|addr\w*|join|master|slaveof|replicaof)|nc|ping|curl|wget|-q?O-)$/i
const proxyDirective = /^\s*(\w+_pass|reverse_proxy|php_fastcgi|server)\s/
const address = /^(?:([a-z][\w+:.-]*):\/\/|\d*@)?([a-z][\w.-]*|127\.0\.0\.1)(?::(\d{2,5})(?::\d+)?)?([/?].*)?$/i

export const isLoopback = (host: string): boolean => host === "localhost" || host === "127.0.0.1"

/** Removes the "tasks." prefix from a host name, which leaves the service's name. */
export const withoutTasks = (host: string): string => host.replace(/^tasks\./, "")

/**
 * Splits a text into words. "store{1...4}" stands for four hosts. Passwords may contain any separator, so they are
 * removed first.
 */
const wordsIn = (text: string): ReadonlyArray<string> =>
  text
    .replace(/([\w+:]{1,40}):\/\/([^\s,]*)@/g, (all, scheme: string, login: string) =>
      storeScheme.test(scheme) || !login.includes("/") ? `${scheme}://` : all,
    )
    .split(/[\s,;="'()[\]|&]+/)
    .flatMap((word) => {
      const [range, from = "", to = ""] = /\{(\d{1,2})\.{2,3}(\d{1,2})\}/.exec(word) ?? []
      if (range === undefined) return word
      return Array.from({ length: Number(to) - Number(from) + 1 }, (_, i) => word.replace(range, `${Number(from) + i}`))
    })

/**
 * Rewrites the hosts that a command waits for as tcp:// URLs, as in `nc -z db 5432`, `wait-for-it db:5432` and
 * `pg_isready -h db -p 5432`.
 */
const withUrls = (command: string): string =>
  command
    .replace(/\bnc(?: +-[^\Wul]+(?: +\d+)?)* +([a-z][\w.-]*) +(\d{2,5})\b/gi, "tcp://$1:$2")
    .replace(/\bwait-?for[\w.-]* +([a-z][\w.-]*:\d{2,5})\b/gi, " tcp://$1")
    .replace(/ (?:-h|--host)[ =]([a-z][\w.-]*) +(?:-p|-P|--port)[ =](\d{2,5})\b/g, " tcp://$1:$2")

type Found = Pick<Address, "host" | "port" | "scheme" | "isSure">

/**
 * Finds the addresses in a text. `names` are those of the services. `isHost` returns whether a word's place makes it a
 * host, even if no service has that name.
 */
function addressesIn(
  text: string,
  names: Names,
  isHost: (hasPort: boolean, isAfterOption: boolean) => boolean = () => false,
): ReadonlyArray<Found> {
  return wordsIn(text).flatMap((word, i, words) => {
    const [, scheme, host, digits, path] = address.exec(word) ?? []
    if (host === undefined || (path && !scheme && !digits) || /^(true|false|none|null|auto|unset-.*)$/i.test(host))
      return []
    const port = digits === undefined ? undefined : Number(digits)
    const isKnown = names.has(withoutTasks(host)) || isLoopback(host)
    const isAfterOption = hostOption.test(words[i - 1] ?? "")
    // A port below 80 does not count, because "postgres:16" is an image, not an address.
    const isSure = scheme
      ? port !== undefined || webScheme.test(scheme) || storeScheme.test(scheme)
      : (isKnown && ((port ?? 0) >= 80 || isAfterOption)) || isHost(port !== undefined, isAfterOption)
    return isSure || isKnown ? [{ host, port, scheme, isSure }] : []
  })
}

function addressesInVariable(pair: string, spec: ContainerSpec, names: Names): ReadonlyArray<Address> {
  const [, name = "", value = ""] = /^([\w.-]+)=(.*)$/s.exec(pair) ?? []
  if (plainVariable.test(name) && /^[\w-]*$/.test(value)) return []
  const isStore = storeVariable.test(name)
  const isHost = (hasPort: boolean, isAfterOption: boolean): boolean =>
    value.includes("=")
      ? isStore && isAfterOption
      : hostVariable.test(name) &&
        (hasPort || names.has(value) || /HOSTS?$/i.test(name) || (isStore && /SERVER$/.test(name)))
  // Related variables share a prefix: DB_HOST goes with DB_PORT, DB_USER and DB_PASSWORD.
  const prefix = name.replace(hostVariable, "")
  const sibling = (...ends: ReadonlyArray<string>): string | undefined =>
    prefix === name ? undefined : ends.map((end) => prefix + end).find((other) => variableOf(spec, other))
  const valueIn = (other: string | undefined): string | undefined => other && variableOf(spec, other)
  const [, urlUser, password = valueIn(sibling("PASSWORD", "PASS"))] = /:\/\/([^\s:@/]+):([^\s%]+)@/.exec(value) ?? []
  const inline = /\bport=(\d+)/i.exec(value)?.[1]
  return addressesIn(value, names, isHost).map((found) => {
    const isUrl = found.scheme !== undefined
    const beside = {
      port: isUrl || found.port || inline ? undefined : sibling("PORT", "PORT_NUMBER"),
      user: urlUser ? undefined : sibling("USER", "USERNAME"),
      database: isUrl ? undefined : sibling("NAME", "DATABASE", "DB"),
    }
    const user = urlUser ?? valueIn(beside.user)
    const isMoved = sibling("PORT") ?? variableOf(spec, "PGPORT") ?? inline
    const port = isUrl ? !isMoved && defaultPort(found.scheme) : Number(inline ?? valueIn(beside.port))
    return {
      ...found,
      port: found.port ?? (port || undefined),
      key: `environment.${name}`,
      where: name,
      isSure: found.isSure && !ownVariable.test(name) && !browserVariable.test(name),
      isStore: isStore || storeScheme.test(found.scheme ?? ""),
      beside,
      database: isUrl ? /^[\w+:]+:\/\/\S*?[^/]\/([\w-]+)(\?[^@]*)?$/.exec(value)?.[1] : valueIn(beside.database),
      ...(user && password && { login: { user, password } }),
    }
  })
}

function addressesInFile({ path, key, text }: ContainerFile, names: Names): ReadonlyArray<Address> {
  const groups = [...text.matchAll(/\bupstream\s+([\w.-]+)/g)].map(([, name]) => name)
  return text.split(/[\n;{}]/).flatMap((line) => {
    const isProxied = proxyDirective.test(line)
    return addressesIn(line, names, (hasPort) => isProxied && hasPort)
      .filter(
        ({ host, port, isSure }) =>
          isSure && (port || !groups.includes(host)) && (isProxied || (port && names.has(host))),
      )
      .map((found) => ({ ...found, port: found.port ?? defaultPort(found.scheme), key, where: path }))
  })
}

/**
 * Finds the addresses in a container's variables, command, health check and `files`. A variable of over 4,096
 * characters is skipped. `names` has every name that a service of the stack has.
 */
export function addressesOf(
  spec: ContainerSpec,
  names: Names,
  files: ReadonlyArray<ContainerFile> = [],
): ReadonlyArray<Address> {
  const inCommand = (text: string, key: string, where: string): ReadonlyArray<Address> =>
    addressesIn(withUrls(text), names)
      .filter(({ isSure }) => isSure)
      .map((found) => ({ ...found, key, where, isStore: storeScheme.test(found.scheme ?? "") }))
  // Comments are removed first, because they may contain the characters that separate directives.
  const uncommented = files.map((file) => ({ ...file, text: file.text.replace(/#.*/g, "") }))
  return [
    ...(spec.Env ?? []).flatMap((pair) => (pair.length > 4_096 ? [] : addressesInVariable(pair, spec, names))),
    ...inCommand(commandOf(spec), "command", "its command"),
    ...inCommand(checkOf(spec), "healthcheck", "its health check"),
    ...uncommented.flatMap((file) => addressesInFile(file, names)),
  ]
}
