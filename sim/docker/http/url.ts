export interface Url {
  /** "name:password" */
  readonly user: string | undefined
  /** Host and port as they are written. */
  readonly authority: string
  readonly host: string
  readonly port: number
  /** With its query; "" if there is none. */
  readonly path: string
}

/** Takes what tools take: the scheme may be missing, and nothing is decoded. */
export function parseUrl(text: string, defaultPort = text.startsWith("https:") ? 443 : 80): Url {
  const [, user, authority = "", host = "", port, path = ""] =
    /^(?:[\w+]+:\/\/)?(?:([^/]*)@)?((\[[^\]]*\]|[^/:?#]*)(?::(\d+))?)([^#]*)/.exec(text) ?? []
  return { user, authority, host, port: Number(port ?? defaultPort), path: path.replace(/^\?/, "/?") }
}

/** Bytes as latin1. */
export const percentDecoded = (text: string): string =>
  text.replace(/%([0-9a-f]{2})/gi, (_, hex) => String.fromCharCode(Number.parseInt(hex, 16)))
