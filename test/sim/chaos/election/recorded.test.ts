// Each text file in recorded/ is one conversation with a real server: Redis 8.8 and PostgreSQL 15. A line that starts with
// "a" or "b" is a request of that client, and the next line is the answer. After "b&" the conversation goes on while the
// request waits for a lock, and "b ..." collects its answer.
//
// To record them again, set DRYDOCK_RECORD_REDIS and DRYDOCK_RECORD_POSTGRES to the URLs of servers whose data may be deleted.
import { readFileSync, writeFileSync } from "node:fs"
import fc from "fast-check"
import { Redis } from "ioredis"
import { expect, it } from "vitest"
import { assertElection } from "../../../../sim/chaos/index.ts"
import { pg, postgresJs } from "../../../../testbed/elections.ts"

interface Client {
  ask(request: string): Promise<unknown>
  close(): unknown
}

/** JSON, a bigint such as 7n, or a time after "@". postgres.js declares the types of some of these. */
function parseValue(text: string) {
  if (text.startsWith("@")) return new Date(text.slice(1))
  return /^\d+n$/.test(text) ? BigInt(text.slice(0, -1)) : JSON.parse(text)
}

async function connectPostgresJs(version: 3 | 4, url: string): Promise<Client> {
  const sql = postgresJs[version](url, { max: 1, onnotice() {} })
  const extended = { prepare: true, simple: false }
  return {
    ask(request) {
      const [text = "", ...values] = request.split(" ## ")
      return sql.unsafe(text, values.map(parseValue), extended).then(
        (rows) => ({ count: rows.count, rows }),
        ({ code }) => ({ error: code }),
      )
    },
    close: () => sql.end(),
  }
}

const clients = {
  "postgres.js 3": (url: string) => connectPostgresJs(3, url),
  "postgres.js 4": (url: string) => connectPostgresJs(4, url),
  async redis(url: string): Promise<Client> {
    const redis = new Redis(url)
    return {
      ask(request) {
        const [name = "", ...args] = request.match(/"[^"]*"|\S+/g)?.map((word) => word.replaceAll('"', "")) ?? []
        // Redis appends the hash and the line of a script to its errors. The words of syntax errors differ.
        return redis
          .call(name, ...args)
          .catch(({ message }) => ({ error: message.replace(/ script: \w{40}.*|(?<=compiling script.*:\d+):.*/, "") }))
      },
      close: () => redis.quit(),
    }
  },
  async postgres(connectionString: string): Promise<Client> {
    const session = new pg.Client({ connectionString })
    await session.connect()
    return {
      ask(request) {
        const [sql = "", ...values] = request.split(" ## ")
        return session.query(sql, values).then(
          ({ rows }) => rows,
          ({ code }) => ({ error: code }),
        )
      },
      close: () => session.end(),
    }
  },
}

async function converse(connect: () => Promise<Client>, recording: string): Promise<string> {
  const [a, b] = [await connect(), await connect()]
  let text = ""
  let waiting: Promise<unknown> | undefined
  for (const [line, client, waits, request = ""] of recording.matchAll(/^([ab])(&?) (.*)/gm)) {
    let answer = request === "..." ? waiting : (client === "a" ? a : b).ask(request)
    if (waits) {
      waiting = answer
      // Longer than deadlock_timeout, so that the request which closes a cycle is the one that fails.
      answer = Promise.race([answer, new Promise((resolve) => setTimeout(resolve, 1_200, "waits"))])
    }
    text += `${line}\n  ${JSON.stringify(await answer)}\n`
  }
  await Promise.all([a.close(), b.close()])
  return text
}

it.each([
  ["redis", "redis", "redis"],
  ["postgres", "postgres", "postgres"],
  ["postgres", "postgres.js 3", "postgres-js"],
  ["postgres", "postgres.js 4", "postgres-js"],
] as const)("the store %s gives a real client (%s) the answers of the real server", async (store, client, file) => {
  const path = new URL(`recorded/${file}.txt`, import.meta.url)
  const ask = (url: string) => converse(() => clients[client](url), readFileSync(path, "utf8"))
  const realUrl = process.env[`DRYDOCK_RECORD_${store.toUpperCase()}`]
  if (realUrl) writeFileSync(path, await ask(realUrl))

  let answers = ""
  async function start() {
    answers = await ask(`${store}://app@store.invalid`)
    return () => ({ leads: true })
  }
  const schedule = { seed: 1, size: 1, latency_ms: 1, drift: 0, steps: [] }
  await assertElection(fc, { timeout_ms: 10_000, store, checks: ["recovery"], start }, { schedule })
  expect(answers).toBe(readFileSync(path, "utf8"))
})
