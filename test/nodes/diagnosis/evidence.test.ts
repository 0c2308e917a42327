import { createHash } from "node:crypto"
import { expect, it } from "vitest"
import { checkResultOf } from "../../../nodes/agent/check-result.ts"
import { describeNews, quoteEntries } from "../../../nodes/diagnosis/evidence.ts"
import { quoteOf } from "../../../nodes/diagnosis/log-lines.ts"
import { quote } from "./quoted-logs/quote.ts"

const request = (n: number, status = 200) => `10.0.0.${n} "GET /items/${n} HTTP/1.1" ${status} ${400 + n}`
const flood = Array.from({ length: 300 }, (_, n) => request(n, 502))

it.each([
  [
    "a plain line beside a usual error",
    ["ERROR key 1 exists"],
    ["read only now", "ERROR key 22 exists"],
    "read only now",
  ],
  ["nothing, if only numbers differ", [request(1)], [request(2)], undefined],
  ["a request with another status", [request(1)], [request(2, 500), request(3)], request(2, 500)],
  ["an error before a flood", [request(1)], ["FATAL no disk", ...flood], "FATAL no disk"],
  ["nothing, if no earlier line was read", [], Array.from({ length: 1_000 }, (_, n) => request(n)), undefined],
])("the new line that is quoted from a log is %s", (_, before, after, expected) => {
  const entries = [...before, ...after].map((line, at) => ({ stream: "stdout", at, data: `${line}\n` }) as const)
  const { IsNew, Line } = quoteEntries(entries, { spec: {} }, before.length)
  expect(IsNew && Line).toBe(expected)
})

it("the last line of a process is quoted too, and a counter at zero is no error", () => {
  expect(quoteOf("FATAL no heap\n 9: 0x7f36 [node]\n10: 0x7f37 [node]", { spec: {} }).FinalLine).toBeUndefined()
  expect(quoteOf("ERROR no cache\nBad file format", { spec: {} }).FinalLine).toBe("Bad file format")
  expect(quoteOf("keys expired: 0.\nBad file format", { spec: {} }).Line).toBe("Bad file format")
})

it("a check's output has no colours and no tabs", () => {
  const result = checkResultOf(true, { op: "health", failedCheck: "\x1b[31mFAIL\x1b[0m\tcart" }, undefined)
  expect(result).toMatchObject({ Reason: "FAIL cart", Output: ["FAIL cart"] })
})

it.each<readonly [string, string, string?]>([
  ["HOOK", "https://chat.example/services/T01/Xk29fLq81ZmwR7tYb04NcVs3", "https://chat.example/services/T01/***"],
  ["PING", "https://ping.example/5f1c2a9e-0b7d-4c3a-9e21-abcdef012345", "https://ping.example/***"],
  ["ANY", "key-Hq72LmZp90Wd", "***"],
  ["PEPPER", "k#9$Lq!2vZ@8m^Rt&4Wp*x7(Bn", "***"],
  ["MAIL_FROM", "Shop.Orders@mail.example"],
  ["TIME_FORMAT", "%Y-%m-%dT%H:%M:%S"],
  ["GITHUB_PAT", "plain-words", "***"],
  ["TOKEN_DOMAIN", "Xk29fLq81ZmwR7tYb04NcVs3", "***"],
  ["DB_PASSWORD_PROD", "swordfish", "***"],
  ["DOMAIN_PASSWORD", "swordfish", "***"],
  ["COOKIE_DOMAIN", "shop.example"],
  ["credentialspec", "file://spec.json"],
  ["ACCESS_TOKEN_TTL", "5432"],
  ["JAVA_OPTS", "-XX:+HeapDumpOnOutOfMemoryError -Xmx512m"],
  ["DB", "postgres-primary-01.eu-central-1.example"],
  ["HOME", "/usr/lib/x86_64-linux-gnu/python3.12"],
])("%s=%s is hidden as far as it may be secret", (name, value, expected = value) => {
  expect(quote(`at: ${value}`, { variable: `${name}=${value}` })).toBe(`at: ${expected}`)
})

it.each(["hex", "base64", "base64url"] as const)("keys of 24 bytes in %s are hidden under any name", (encoding) => {
  for (let seed = 0; seed < 300; seed++) {
    const key = createHash("sha256").update(String(seed)).digest().subarray(0, 24).toString(encoding)
    expect(quote(`bad ${key}`, { variable: `ANY=${key}` })).not.toContain(key)
  }
})

const pages = ["lamp", "chair", "table", "shelf", "sofa", "mirror"]
const page = (n: number): string => `${pages[n % 6]}-${pages[Math.floor(n / 6) % 6]}`
const many = (count: number, lines: (n: number) => string | Array<string>) =>
  Array.from({ length: count }, (_, n) => lines(n)).flat()
const visit = (n: number) => `10.0.1.15 - - "GET /item/${page(n)}?q=invalid HTTP/1.1" 200 265 "-" "${page(n + 1)}"`
const picture = (n: number) => `[error] 7#7: *${n} open() "/srv/${page(n)}.png" failed (2: No such file or directory)`
const duplicate = (n: number) => `ERROR: the key (name)=(${page(n)}) exists already`
const upstream = (n: number) =>
  `[error] 7#7: *${n} upstream prematurely closed connection, request: "GET /${page(n)} HTTP/1.1"`
const exception = (n: number) => [
  `ERROR in app: Exception on /item/${page(n)} [GET]`,
  "Traceback (most recent call last):",
  '  File "/app.py", line 11, in cart',
  "redis.exceptions.ResponseError: OOM command not allowed",
  visit(n),
]
const calm = many(9, (n) => [visit(n), picture(n), duplicate(n)])

it.each<readonly [string, ReadonlyArray<string>, ReadonlyArray<string>, RegExp]>([
  ["the new error, not another missing picture", calm, [upstream(1), picture(20), visit(21)], /logs: .*prematurely/],
  ["the new error, not another value in a usual one", calm, [upstream(1), duplicate(20)], /logs: .*prematurely/],
  ["the exception, not the page on which it happened", calm, many(9, exception), /logs: .*OOM/],
  ["an error that many new lines follow", calm, [upstream(1), ...many(30, (n) => `${page(n)} sold`)], /prematurely/],
  [
    "the frequent error, if the past is out of reach",
    [],
    many(200, (n) => [...exception(n), ...(n % 9 === 1 ? [picture(n)] : [])]),
    /OOM/,
  ],
  [
    "the error of an incident that is back",
    [upstream(1), ...calm],
    [upstream(2), upstream(3), picture(20)],
    /prematurely/,
  ],
  ["nothing, if the routine errors just go on", calm, many(9, (n) => [visit(n + 9), picture(n + 9)]), /^$/],
])("under traffic, the quote is %s", (_, before, after, expected) => {
  const entries = [...before, ...after].map((line, at) => ({ stream: "stdout", at, data: `${line}\n` }) as const)
  const quoted = quoteEntries(entries.slice(-1_000), { spec: {} }, before.length)
  expect(describeNews([{ Service: "web", Task: "t", Since: "" }], [quoted]).join("\n")).toMatch(expected)
})
