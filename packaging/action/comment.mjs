import { createHash } from "node:crypto"
import { readFileSync } from "node:fs"
import { input } from "./inputs.mjs"

const { GITHUB_API_URL, GITHUB_REPOSITORY, GITHUB_EVENT_PATH } = process.env
const issues = `/repos/${GITHUB_REPOSITORY}/issues`

/** GitHub takes 65,536 characters. */
const length_max = 65_000
const pageSize = 100

/** Comments on the pull request of this run, if there is one. A comment with the same key is replaced. */
export async function comment(report, key) {
  const number = GITHUB_EVENT_PATH && JSON.parse(readFileSync(GITHUB_EVENT_PATH, "utf8")).pull_request?.number
  if (!number) return
  const marker = `<!-- drydock ${createHash("sha256").update(key).digest("hex").slice(0, 16)} -->\n`
  // The note stands first, since the cut may fall into a block of code.
  const note = report.length > length_max ? "_Shortened: the run's summary has the whole report._\n\n" : ""
  const body = marker + note + report.slice(0, length_max).toWellFormed()
  const earlier = await findComment(number, marker)
  if (earlier) await api("PATCH", `${issues}/comments/${earlier.id}`, { body })
  else await api("POST", `${issues}/${number}/comments`, { body })
}

async function findComment(number, marker) {
  // A workflow's own token is no user's, and comments as a bot.
  const self = await api("GET", "/user").catch(() => undefined)
  const isOwn = (user) => (self?.login ? user?.login === self.login : user?.type === "Bot")
  for (let page = 1; ; page++) {
    const comments = await api("GET", `${issues}/${number}/comments?per_page=${pageSize}&page=${page}`)
    const found = comments.find(({ body, user }) => body?.startsWith(marker) && isOwn(user))
    if (found || comments.length !== pageSize) return found
  }
}

async function api(method, path, body) {
  const response = await fetch(GITHUB_API_URL + path, {
    method,
    headers: {
      Authorization: `Bearer ${input("token")}`,
      Accept: "application/vnd.github+json",
      "Content-Type": "application/json",
    },
    body: JSON.stringify(body),
    signal: AbortSignal.timeout(60_000),
  })
  const text = await response.text()
  const { ok, status } = response
  if (!ok) throw Object.assign(new Error(`${method} ${path}: status ${status}`), { status })
  return JSON.parse(text)
}
