// quoted-logs/fixtures/failures/ has what real programs printed as they failed: PostgreSQL 15, MariaDB 10.11, Redis 8, nginx,
// Caddy 2, Node 20, Python 3.11, PHP 8, Java and Go. Only the folders in which they were installed have been shortened.
import { readdirSync, readFileSync } from "node:fs"
import fc from "fast-check"
import { expect, it } from "vitest"
import { quotesOfCrash } from "../../../nodes/diagnosis/evidence.ts"
import { quoteOf } from "../../../nodes/diagnosis/log-lines.ts"
import { quotedLines } from "../../../nodes/protocol/problem.ts"

const folder = new URL("./quoted-logs/fixtures/failures/", import.meta.url)
const quoted = (log: string) => quoteOf(log, { spec: {} })

const reasons = {
  "caddy-missing-certificate": "no such file",
  "caddy-port-taken": "address already in use",
  "caddy-unknown-directive": "unrecognized directive: reverse_prox",
  "go-deadlock": "deadlock",
  "go-nil-pointer": "nil pointer dereference",
  "go-refused": "connection refused",
  "java-caused-by": "ConnectException: Connection refused",
  "java-heap": "Java heap space",
  "java-newer-class": "compiled by a more recent version",
  "mariadb-damaged-tablespace": "corruption",
  "mariadb-not-writable": "Permission denied",
  "mariadb-unknown-variable": "unknown variable 'query-cache-sise=1'",
  "nginx-missing-certificate": "cannot load certificate",
  "nginx-port-taken": "Address already in use",
  "nginx-unknown-upstream": "host not found in upstream",
  "node-fetch-under-npm": "ECONNREFUSED 127.0.0.1:8081",
  "node-missing-module": "Cannot find module 'left-pad'",
  "node-too-many-clients": "too many clients",
  "php-memory": "Allowed memory size",
  "php-missing-autoload": "Failed opening required '/app/vendor/autoload.php'",
  "php-missing-driver": "could not find driver",
  "postgres-lost-wal": "could not locate a valid checkpoint record",
  "postgres-older-data": "database files are incompatible",
  "postgres-unknown-setting": 'unrecognized configuration parameter "max_conections"',
  "python-missing-variable": "KeyError: 'DATABASE_URL'",
  "python-refused-then-shutdown": "Connection refused",
  "python-thread-then-exit": "no such table: users",
  "redis-bad-directive": "must be one of the following",
  "redis-damaged-aof": "Bad file format",
  "redis-newer-dump": "Can't handle RDB format version 99",
}

it("each recorded failure has an expected reason", () => {
  expect(readdirSync(folder).sort()).toEqual(Object.keys(reasons).map((name) => `${name}.txt`))
})

it.each(Object.entries(reasons))("the quote of %s says %j, also among its ten lines", (name, reason) => {
  const { Line, Lines } = quoted(readFileSync(new URL(`${name}.txt`, folder), "utf8"))
  expect(Line).toContain(reason)
  expect(Lines.join("\n")).toContain(reason)
  expect(Lines.length).toBeLessThanOrEqual(10)
})

const requests = Array.from({ length: 30 }, (_, n) => `GET /items/${n} 200`)

it.each<readonly [string, ReadonlyArray<string>, string]>([
  ["no line looks like an error", ["starting", "bye"], "bye"],
  [
    "a second trace says where the error was emitted",
    [
      "Error: listen EADDRINUSE",
      "    at listen (net:1)",
      "Emitted 'error' event on Server instance at:",
      "    at emit (net:2)",
    ],
    "Error: listen EADDRINUSE",
  ],
  ["an error was survived", ["ERROR: connection refused", ...requests], "GET /items/29 200"],
  ["a path has the word error", ["Error: no key", "GET /error 200", "GET /error.html 200"], "Error: no key"],
  ["a warning follows the error", ["ERROR bad key", "WARN cannot flush, error=closed"], "ERROR bad key"],
  [
    "an earlier error has nothing to do with the last",
    ["ERROR connection refused", "connected", "migrating", "listening", "SMTP_HOST is not set"],
    "SMTP_HOST is not set",
  ],
  [
    "the error is a heading",
    ["starting", "Error:", "the port is 0", "use another"],
    "Error: the port is 0 use another",
  ],
  [
    "the lines are JSON",
    ['{"level":"fatal","time":1,"msg":"no database","error":"timeout"}', '{"level":"info","msg":"bye"}'],
    "fatal: no database: timeout",
  ],
])("if %s, the quote is the line that a reader would choose", (_, lines, expected) => {
  expect(quoted(lines.join("\n")).Line).toBe(expected)
})

it("a secret stays hidden when a line of JSON is decoded", () => {
  const spec = { ContainerSpec: { Env: ["DB_PASSWORD=tr0ub4dor"] } }
  expect(quoteOf(String.raw`{"level":"error","msg":"bad tr\u0030ub4dor"}`, { spec }).Line).toBe("error: bad ***")
})

it("any log with a word in it has a quote of one line", () => {
  const line = fc.oneof(fc.string(), fc.json(), fc.constantFrom("Error:", "  at a", "\ta.go:1", "exiting", "{"))
  fc.assert(
    fc.property(fc.array(line), fc.array(line), (before, after) => {
      expect(quoted([...before, "word", ...after].join("\n")).Line).toMatch(/^.+$/)
    }),
  )
})

it("a program's last word is not taken for its error", () => {
  const quote = quoted("A server is already running. Check /app/server.pid.\nExiting")
  expect(quote).toMatchObject({ Line: "A server is already running. Check /app/server.pid.", FinalLine: "Exiting" })
})

it("an error is quoted with its neighbours, in five lines at most", () => {
  const log = ["one", "two", "three", "error: no config", "four", "five", "six"].join("\n")
  expect(quotedLines(quotesOfCrash(quoted(log)))).toEqual([
    "in its log: error: no config",
    "before it: two",
    "before it: three",
    "after it: four",
    "its last line: six",
  ])
})
