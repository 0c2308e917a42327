# A quick test before each commit runs a correct election through one schedule. No seed may fail it.
cat >election.mjs <<'JS'
import { assertElection } from "drydock/chaos"
import fc from "fast-check"

// Each node votes once in a term, and saves that vote before it counts.
function start({ id, peers, send, onMessage, disk }) {
  let term = disk.get("term") ?? 0
  let voters = new Set()
  let timer
  const leads = () => voters.size > (peers.length + 1) / 2
  const broadcast = (type) => peers.forEach((peer) => send(peer, { type, term }))

  function restartTimer() {
    clearTimeout(timer)
    timer = setTimeout(campaign, 150 + Math.random() * 150)
  }

  async function enterTerm(next) {
    term = next
    voters = new Set()
    await disk.set("term", next)
    return term === next
  }

  async function campaign() {
    restartTimer()
    if (leads() || !(await enterTerm(term + 1))) return
    voters.add(id)
    broadcast("ask")
  }

  onMessage(async (from, message) => {
    if (message.term < term) return send(from, { type: "outdated", term })
    if (message.term > term) {
      restartTimer()
      if ((await enterTerm(message.term)) && message.type === "ask") send(from, { type: "vote", term })
    } else if (message.type === "vote" && voters.has(id)) voters.add(from)
    else if (message.type === "heartbeat") restartTimer()
  })

  setInterval(() => leads() && broadcast("heartbeat"), 75)
  restartTimer()
  return () => ({ leads: leads(), term })
}

const failed = []
for (let seed = 1; seed <= 40; seed++) {
  await assertElection(fc, { timeout_ms: 300, checks: ["term"], start }, { numRuns: 1, seed }).catch((error) => {
    console.error(`seed ${seed}: ${error.message}`)
    failed.push(seed)
  })
}
console.log(failed.length)
JS
observe "seeds that fail" node election.mjs
