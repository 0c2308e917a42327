/** One authentication method that a server offers in WWW-Authenticate. */
export interface Challenge {
  /** The scheme in lower case, such as "basic" or "bearer". */
  readonly scheme: string
  readonly parameters: Readonly<Record<string, string>>
}

/** A scheme, or a parameter with its value in quotes or without. */
const part = /[\s,]*([\w!#$%&'*+.^`|~-]+)(?:\s*=\s*(?:"((?:[^"\\]|\\.)*)"|([^\s,]*)))?/y

/** All challenges of the header, which may have several, with commas between them and in them (RFC 9110, 11.6.1). */
export function challengesIn(header: string): ReadonlyArray<Challenge> {
  const found: Array<{ readonly scheme: string; readonly parameters: Record<string, string> }> = []
  for (const [, name = "", quoted, plain] of header.matchAll(new RegExp(part, "gy"))) {
    const value = quoted?.replace(/\\(.)/gs, "$1") ?? plain
    if (value === undefined) found.push({ scheme: name.toLowerCase(), parameters: {} })
    else Object.assign(found.at(-1)?.parameters ?? {}, { [name.toLowerCase()]: value })
  }
  return found
}
