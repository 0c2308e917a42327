/** Registry credentials in the form of the Engine API. Empty fields are left out. */
export interface AuthConfig {
  readonly username?: string
  readonly password?: string
  /** A token that replaces the name and password, at registries that exchange it for access tokens. */
  readonly identitytoken?: string
  /** A token that is sent to the registry as it is. */
  readonly registrytoken?: string
  readonly serveraddress?: string
}

/**
 * Encodes the value of X-Registry-Auth or X-Registry-Config. Engines accept only base64url with padding, and silently
 * ignore the credentials otherwise.
 */
export const encodeAuth = (auth: unknown): string => paddedAuth(Buffer.from(JSON.stringify(auth)).toString("base64"))

/** Converts a header in any variant of base64 to the padded base64url that engines accept. */
export function paddedAuth(header: string): string {
  const text = header.replace(/=+$/, "").replaceAll("+", "-").replaceAll("/", "_")
  return text.padEnd(Math.ceil(text.length / 4) * 4, "=")
}

/** The credentials header if engines can read it; otherwise undefined. */
export const readableAuth = (header = ""): string | undefined =>
  header !== "" && header.length % 4 === 0 && /^[\w-]*={0,2}$/.test(header) ? header : undefined

/** What docker sends for a registry to which the user has not logged in: `encodeAuth({})`. */
export const noLogin = "e30="
