/** One authentication method that a server offers in WWW-Authenticate. */
export interface Challenge {
  /** The scheme in lower case, such as "basic" or "bearer". */
  readonly scheme: string
  readonly parameters: Readonly<Record<string, string>>
}

/** Matches one part of the header: a scheme, or a parameter with a quoted or unquoted value. */
const part = /[\s,]*([\w!#$%&'*+.^`|~-]+)(?:\s*=\s*(?:"((?:[^"\\]|\\.)*)"|([^\s,]*)))?/y

/**
 * Parses the challenges of a WWW-Authenticate header. Commas separate both challenges and their parameters (RFC 9110,
 * 11.6.1).
 */
export function challengesIn(header: string): ReadonlyArray<Challenge> {
  const found: Array<{ readonly scheme: string; readonly parameters: Record<string, string> }> = []
  for (const [, name = "", quoted, plain] of header.matchAll(new RegExp(part, "gy"))) {
    const value = quoted?.replace(/\\(.)/gs, "$1") ?? plain
    if (value === undefined) found.push({ scheme: name.toLowerCase(), parameters: {} })
    else Object.assign(found.at(-1)?.parameters ?? {}, { [name.toLowerCase()]: value })
  }
  return found
}
