export interface Url {
  /** The credentials, as "name:password". */
  readonly user: string | undefined
  /** Host and port as they are written. */
  readonly authority: string
  readonly host: string
  readonly port: number
  /** The path with its query, or "" if there is none. */
  readonly path: string
}

/** Parses a URL as leniently as tools do: the scheme may be missing, and nothing is decoded. */
export function parseUrl(text: string, defaultPort = text.startsWith("https:") ? 443 : 80): Url {
  const [, user, authority = "", host = "", port, path = ""] =
    /^(?:[\w+]+:\/\/)?(?:([^/]*)@)?((\[[^\]]*\]|[^/:?#]*)(?::(\d+))?)([^#]*)/.exec(text) ?? []
  return { user, authority, host, port: Number(port ?? defaultPort), path: path.replace(/^\?/, "/?") }
}

/** Decodes percent escapes into bytes as latin1. */
export const percentDecoded = (text: string): string =>
  text.replace(/%([0-9a-f]{2})/gi, (_, hex) => String.fromCharCode(Number.parseInt(hex, 16)))
