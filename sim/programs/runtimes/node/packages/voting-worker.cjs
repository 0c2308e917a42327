// A stand-in for the worker of Docker's voting app, which is a .NET program: it moves votes from Redis to Postgres.
const { setTimeout: sleep } = require("node:timers/promises")
const Redis = require("packages/ioredis@5")
const { Pool } = require("packages/pg")

const redis = new Redis("redis://redis").on("error", () => console.error("Waiting for redis"))
const db = new Pool({ host: "db", user: "postgres", password: "postgres" }).on("error", () => {})

async function query(...args) {
  for (;;) {
    try {
      return await db.query(...args)
    } catch {
      console.error("Waiting for db")
      await sleep(1_000)
    }
  }
}

async function work() {
  await query("CREATE TABLE IF NOT EXISTS votes (id text UNIQUE, vote text)")
  for (;;) {
    const [, text] = await redis.blpop("votes", 0).catch(() => sleep(1_000, []))
    if (text === undefined) continue
    const { voter_id, vote } = JSON.parse(text)
    console.log(`Processing vote for '${vote}' by '${voter_id}'`)
    const { rowCount } = await query("UPDATE votes SET vote = $2 WHERE id = $1", [voter_id, vote])
    if (rowCount === 0) await query("INSERT INTO votes (id, vote) VALUES ($1, $2)", [voter_id, vote])
  }
}

process.on("SIGTERM", () => process.exit(143))
work()
