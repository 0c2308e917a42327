import { type Application, ask, html, text } from "../../docker/engine/containers/application.ts"

const redisPort = 6_379
const postgresPort = 5_432

const page = (title: string, content: string): string =>
  `<!DOCTYPE html>
<html lang="en"><head><meta charset="utf-8"><title>${title}</title>
<style>body{font:18px system-ui;text-align:center;margin:10vh auto;max-width:32em}button{font:inherit;padding:1em 2em;margin:.5em}</style>
</head><body>
${content}
</body></html>
`

/** Asks for a vote, and puts it into Redis's list. A voter is known by a cookie. */
export const vote: Application = ({ method, body = "", cookie = "" }, host) => {
  const known = /voter_id=([0-9a-z-]{1,40})/.exec(cookie)?.[1]
  const choice = new URLSearchParams(body).get("vote")
  let said = ""
  let headers = {}
  if (method === "POST" && (choice === "a" || choice === "b")) {
    const voter = known ?? (ask(host, "redis", redisPort, { method: "INCR", path: "voters" })?.body || "")
    const pushed = ask(host, "redis", redisPort, {
      method: "RPUSH",
      path: "votes",
      body: JSON.stringify({ voter_id: voter, vote: choice }),
    })
    if (pushed?.status !== 200)
      return html(page("Error", "<h1>Internal Server Error</h1>\n<p>redis cannot be reached</p>"), 500)
    ask(host, "worker", undefined, { method: "WORK", path: "" })
    said = `<p>You voted for ${choice === "a" ? "Cats" : "Dogs"}.</p>\n`
    headers = { "Set-Cookie": `voter_id=${voter}` }
  }
  const form =
    '<form method="POST"><button name="vote" value="a">Cats</button> <button name="vote" value="b">Dogs</button></form>'
  return html(
    page("Cats vs Dogs!", `<h1>Cats vs Dogs!</h1>\n${form}\n${said}<p>Processed by container ID ${host.hostname}</p>`),
    200,
    headers,
  )
}

/** Votes that are moved at once. */
const batch_max = 1_000

/** Moves votes from Redis to the database. The real one does it all the time; this one when somebody could see the difference. */
export const worker: Application = ({ method }, host) => {
  if (method !== "WORK") return text("", 404)
  let moved = 0
  for (; moved < batch_max; moved++) {
    // Nothing is taken from the one before the other is there.
    if (ask(host, "db", postgresPort, { method: "SELECT", path: "" }) === undefined) break
    const taken = ask(host, "redis", redisPort, { method: "LPOP", path: "votes" })
    if (taken?.status !== 200) break
    const { voter_id, vote: choice }: { voter_id?: unknown; vote?: unknown } = JSON.parse(taken.body)
    ask(host, "db", postgresPort, { method: "UPSERT", path: String(voter_id), body: String(choice) })
  }
  return text(String(moved))
}

/** Shows how the vote stands. */
export const result: Application = (_, host) => {
  ask(host, "worker", undefined, { method: "WORK", path: "" })
  const rows = ask(host, "db", postgresPort, { method: "SELECT", path: "" })
  if (rows?.status !== 200) return html(page("Error", "<h1>Waiting for db</h1>"), 500)
  const votes = Object.values(JSON.parse(rows.body))
  const [cats, dogs] = ["a", "b"].map((choice) => votes.filter((one) => one === choice).length)
  const total = votes.length === 0 ? "No votes yet" : `${votes.length} vote${votes.length === 1 ? "" : "s"}`
  return html(
    page(
      "Cats vs Dogs -- Result",
      `<meta http-equiv="refresh" content="2">\n<h1>Cats ${cats} : ${dogs} Dogs</h1>\n<p>${total}</p>`,
    ),
  )
}
