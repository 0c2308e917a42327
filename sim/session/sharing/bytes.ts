import { file } from "../../../core/files/entry.ts"
import { pack, unpack } from "../../../core/tar/tar.ts"
import type { Texts } from "./texts.ts"

/** Filler bytes of the same length, in base64. */
export const hiddenBytes = (base64: string, filler = "x"): string =>
  Buffer.alloc(Buffer.from(base64, "base64").length, filler).toString("base64")

/** Copies a tar archive, with filler of the same size in place of its files' contents. Names and links are cleaned. */
export function hiddenArchive(base64: string, texts: Texts): string {
  const entries = unpack(Buffer.from(base64, "base64"))
  return pack(
    entries.map(([path, entry]) => [
      texts.clean(path),
      entry.type === "file"
        ? file("x".repeat(entry.data.length), entry)
        : entry.type === "symlink"
          ? { ...entry, target: texts.clean(entry.target) }
          : entry,
    ]),
  ).toString("base64")
}

/** A login in the form of X-Registry-Auth, with the registry kept and the credentials hidden. */
export function hiddenLogin(auth: string, texts: Texts): string {
  const login = loginIn(auth)
  if (login === undefined) return hiddenBytes(auth)
  const hidden = Object.entries(login).map(([key, value]) => {
    if (typeof value !== "string") return [key, value]
    return [key, key === "serveraddress" ? texts.clean(value) : texts.hide(value)]
  })
  return Buffer.from(JSON.stringify(Object.fromEntries(hidden))).toString("base64")
}

/** The fields of a login; undefined if it cannot be read. */
function loginIn(auth: string): Readonly<Record<string, unknown>> | undefined {
  try {
    const json: unknown = JSON.parse(Buffer.from(auth, "base64").toString())
    return typeof json === "object" && json !== null ? { ...json } : undefined
  } catch {
    return undefined
  }
}
