// Credentials in URLs and in the data source names of databases. Standard URL parsers are of no use here: a password
// with a slash breaks them, and that is just when a program crashes and prints the URL.

/** Where a credential is in a text. */
export interface Credential {
  readonly start: number
  readonly end: number
  /** What the credential is. A "token" stands in the user name's place, and may be just a name. */
  readonly kind: "password" | "token"
}

/**
 * Matches a URL's scheme, and everything up to the last `@` before the next URL or the next member of a JSON object.
 */
const urlInLog = /(?<![a-z\d+.-])([a-z\d+.-]{0,40}):\/\/((?:(?!:\/\/|",)\S){1,500})@/gi

/**
 * Matches a URL's scheme and login in a setting. No other words follow the URL there, so its password can have spaces.
 */
const urlInSetting = /(?<![a-z\d+.-])([a-z\d+.-]{0,40}):\/\/((?:(?!:\/\/).){1,500})@/gi

/** Matches the password in Go's `user:password@tcp(host)/db`. */
const goInLog = /(?<=\w:)(?!\/\/)(?:(?!:\/\/|":)\S){1,500}(?=@(?:tcp[46]?|unix)\()/g

/**
 * Matches Go's form with its optional parts left out, Oracle's `jdbc:oracle:thin:user/password@host`, and a proxy's
 * `user:password@host:port`.
 */
const dataSourceNames = [
  /^[^:]*:(?!\/\/)(.+)@\w*(?:\([^()]*\))?\//d,
  /^jdbc:oracle:\w+:[^/@]+\/(.+)@/d,
  /^[\w.-]+:(?!\/\/)(\S{1,500})@[\w.-]{1,253}:\d{2,5}\/?$/d,
]

/** Matches the schemes in which a user without a password is usually a token. */
const takesToken = /(^|\+)(https?|wss?|nats|rediss?)$/i

/** The length from which a URL's user name counts as a token, with any scheme. */
const tokenLength_min = 20

/** Finds the credentials in the URLs and Go connection strings of a program's output. */
export function* credentialsInLog(text: string): Generator<Credential> {
  for (const { index, 1: scheme = "", 2: userinfo = "" } of text.matchAll(urlInLog))
    yield* inUserinfo(scheme, userinfo, index + scheme.length + "://".length)
  for (const { index, 0: password } of text.matchAll(goInLog))
    yield { start: index, end: index + password.length, kind: "password" }
}

/**
 * The credentials in one line of a secret or a variable. If the line can be read in several ways, it yields those of
 * each.
 */
export function* credentialsInSetting(line: string): Generator<Credential> {
  for (const { index, 1: scheme = "", 2: userinfo = "" } of line.matchAll(urlInSetting)) {
    // An `@` before the last one ends the password if a host follows it: `u:p@db/app?from=me@example.com`.
    const ends = [userinfo.search(/@[\w.-]+[:/?,\s]/), userinfo.search(/@[\w.:-]+(?:\/[\w.-]*)?\?/), userinfo.length]
    for (const end of new Set(ends.filter((at) => at > 0)))
      yield* inUserinfo(scheme, userinfo.slice(0, end), index + scheme.length + "://".length)
  }

  for (const pattern of dataSourceNames) {
    const [start, end] = pattern.exec(line)?.indices?.[1] ?? []
    if (start !== undefined && end !== undefined) yield { start, end, kind: "password" }
  }
}

function* inUserinfo(scheme: string, userinfo: string, start: number): Generator<Credential> {
  const [, user, password] = /^([^\s/:?#[]*)(?::(.*))?$/s.exec(userinfo) ?? []
  if (user === undefined || isPortAndPath(scheme, password ?? "")) return

  if (user !== "" && (user.length >= tokenLength_min || (!password && takesToken.test(scheme))))
    yield { start, end: start + user.length, kind: "token" }
  if (password) yield { start: start + user.length + 1, end: start + userinfo.length, kind: "password" }
}

/**
 * Whether the text after the colon is a port and a path instead of a password, as in `http://registry:4873/@scope/name`
 * and `postgres://db:5432/app?user=me@example.com`.
 */
const isPortAndPath = (scheme: string, afterColon: string): boolean =>
  /^\d{2,5}(\/[\w./-]*)?\?\w+=/.test(afterColon) || (/^http/i.test(scheme) && /^\d{2,5}\//.test(afterColon))
