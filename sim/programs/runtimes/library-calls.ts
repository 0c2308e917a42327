import { SystemError } from "../../docker/files/error.ts"
import { reasonOf } from "../../docker/http/message.ts"
import { hash, hashNames, keyRounds } from "../protocols/hmac.ts"
import { asset, assetIndex } from "./assets.ts"
import { binary, type SystemCall } from "./file-calls.ts"
import { intl } from "./intl.ts"
import { rewritePython } from "./python/rewrite.ts"

const oneOf = <A>(value: unknown, known: ReadonlyArray<A>): A => {
  const found = known.find((one) => one === value)
  if (found === undefined) throw new SystemError("EINVAL")
  return found
}

const encodings = ["utf8", "latin1", "base64", "hex"] as const
const urlParts = [
  "href",
  "protocol",
  "username",
  "password",
  "host",
  "hostname",
  "port",
  "pathname",
  "search",
  "hash",
] as const

const flatTokens: Readonly<Record<string, string>> = { "{": "[{},", ":": ",", "}": "]" }

/** Pure functions that an interpreter would take a hundred times as long for. */
export const libraryCalls: Readonly<Record<string, SystemCall>> = {
  asset: ([name]) => (assetIndex().names.includes(String(name)) ? asset(String(name)) : null),
  decode: ([encoding], data) => Buffer.from(data, "latin1").toString(oneOf(encoding, encodings)),
  /** A text comes as its bytes in UTF-8. */
  encode: ([encoding], data) => Buffer.from(binary(data).toString(), oneOf(encoding, encodings)),
  hash: ([name], data) => hash(oneOf(name, hashNames), binary(data)),
  /** The data is the password, of this length, and what the rounds begin with. */
  keyRounds: ([name, length, rounds], data) =>
    keyRounds(
      oneOf(name, hashNames),
      binary(data.slice(0, Number(length))),
      binary(data.slice(Number(length))),
      Math.min(Number(rounds), 32),
    ),
  intl,
  reason: ([status]) => reasonOf(Number(status)),
  /** JSON whose objects are arrays, so that their order lasts: `{}` first, then names and values. */
  flattenJson: (_, text) =>
    binary(
      text.replace(
        /"[^"\\]*(?:\\.[^"\\]*)*"|\{\s*\}|[{:}]/g,
        (token) => flatTokens[token] ?? (token.startsWith("{") ? "[{}]" : token),
      ),
    ),
  rewritePython: (_, source) => binary(rewritePython(source)),
  /** The parts of a URL, after one of them was set. */
  url: ([text, base, part, value]) => {
    try {
      const url = new URL(String(text), typeof base === "string" ? base : undefined)
      if (part) url[oneOf(part, urlParts)] = String(value)
      return { origin: url.origin, ...Object.fromEntries(urlParts.map((name) => [name, url[name]])) }
    } catch {
      return null
    }
  },
}
