import { inspect } from "node:util"
import fc from "fast-check"
import { expect, it } from "vitest"
import { type Given, quote } from "./quote.ts"

type Format = (value: string) => string

const json: Format = (value) => JSON.stringify(value)
const hex = (character: string): string => character.charCodeAt(0).toString(16).padStart(4, "0")
const escaping = (text: string, characters: RegExp): string => text.replace(characters, (found) => `\\u${hex(found)}`)
const base64: Format = (value) => Buffer.from(value).toString("base64")
const form: Format = (value) => new URLSearchParams({ a: value }).toString().slice("a=".length)

/** Texts that say which of their parts is the password, so that they can be in any variable. */
const labelled: Readonly<Record<string, Format>> = {
  "a URL": (value) => `postgres://app:${encodeURIComponent(value)}@db:5432/shop`,
  "a URL without escapes": (value) => `postgres://app:${value}@db/shop`,
  "a URL with a token": (value) => `https://${encodeURIComponent(value)}@git.example.com/shop`,
  "JDBC's URL": (value) => `jdbc:postgresql://db/shop?user=app&password=${form(value)}&ssl=true`,
  "libpq's string": (value) => `host=db password='${value.replace(/['\\]/g, "\\$&")}' dbname=shop`,
  "ADO.NET's string": (value) => `Server=db;User Id=app;Password="${value.replaceAll('"', '""')}";Database=shop`,
  "ODBC's string": (value) => `Driver={ODBC Driver 18};Uid=app;Pwd={${value.replaceAll("}", "}}")}};Server=db`,
  "Go's DSN": (value) => `app:${value}@tcp(db:3306)/shop?parseTime=true`,
  JSON: (password) => JSON.stringify({ db: { user: "app", password } }),
  "a URL in JSON": (value) => JSON.stringify({ urls: [`amqp://app:${encodeURIComponent(value)}@queue`] }),
}

/** Texts of which any part may be the password. */
const unlabelled: Readonly<Record<string, Format>> = {
  "nothing else": (value) => value,
  "a line": (value) => `app\r\n${value}\r\n`,
  "JSON with any name": (stripe) => JSON.stringify({ stripe }, undefined, 2),
  "an env file": (value) => `USER=app\nSTRIPE=${value}\n`,
  "an env file with quotes": (value) => `export STRIPE=${json(value)} # live\n`,
  YAML: (value) => `db:\n  user: app\n  stripe: '${value.replaceAll("'", "''")}'\n`,
  ".pgpass": (value) => `db:5432:shop:app:${value.replace(/[:\\]/g, "\\$&")}\n`,
}

const places: Readonly<Record<string, (value: string) => Given>> = Object.fromEntries([
  ...Object.entries({ ...labelled, ...unlabelled }).flatMap(([name, format]) => [
    [`a secret with ${name}`, (value: string) => ({ secret: format(value) })],
    [
      `a variable with ${name}`,
      (value: string) => ({ variable: `${name in labelled ? "DB" : "TOKEN"}=${format(value)}` }),
    ],
  ]),
])

/** What stands in a log for a value. recorded.test.ts has the output of the programs that are imitated here. */
const prints: Readonly<Record<string, Format>> = {
  plainly: (value) => value,
  "in colour": (value) => value.replace(/^.../u, "\x1b[31m$&\x1b[0m"),
  "as Node inspects it": (value) => inspect(value).slice(1, -1),
  "as Node's JSON": (value) => json(value).slice(1, -1),
  "as Python's JSON": (value) => escaping(json(value), /[^ -~]/g).slice(1, -1),
  "as Go's JSON": (value) => escaping(json(value), /[<>&]/g).slice(1, -1),
  "as PHP's JSON": (value) =>
    escaping(json(value), /[^ -~]/g)
      .slice(1, -1)
      .replaceAll("/", "\\/"),
  "as JSON in JSON": (value) => json(json(value)).slice(3, -3),
  "in a URL's path": encodeURIComponent,
  "in a URL's query": form,
  "in a URL in a URL": (value) => form(form(value)),
  "in base64": base64,
  "in a Basic header": (value) => base64(`app:${value}`),
  "in a Basic header with a longer name": (value) => base64(`shop:${value}`),
  "as the user of a Basic header": (value) => base64(`${value}:`),
  "in base64 for URLs": (value) => Buffer.from(value).toString("base64url"),
  "in base64 in a URL": (value) => form(base64(value)),
}

const character = fc.oneof(
  fc.constantFrom(..."abcnuxXYZ0123456789"),
  fc.constantFrom(..." !\"#$%&'()*+,-./:;<=>?@[\\]^_`{|}~"),
  fc.constantFrom(..."é€漢😀"),
)

/** Formats without quotes cannot hold every value: not one that has spaces at its ends, or a URL within. */
const values = fc
  .string({ unit: character, minLength: 8, maxLength: 100, size: "max" })
  .filter((value) => value === value.trim() && !value.includes("://"))

it.each(Object.entries(places))("a password in %s is hidden however it is printed, and the rest stays", (_, place) => {
  fc.assert(
    fc.property(values, (value) => {
      const log = Object.values(prints).map((print) => `cannot use ${print(value)} here`)
      // Ten lines are quoted.
      const quoted = [log.slice(0, 10), log.slice(10)].flatMap((lines) =>
        quote(lines.join("\n"), place(value)).split("\n"),
      )
      for (const [at, name] of Object.keys(prints).entries()) expect(quoted[at], name).toBe("cannot use *** here")
    }),
    { numRuns: 10 },
  )
})
