// Raft's election, without a log. Each node keeps its term and its vote in SQLite.
// Three comments name a bug to try. The test in sqlite-raft.test.ts finds each of them.
import { createRequire } from "node:module"
import { join } from "node:path"

/** @typedef {{ type: "request-vote" | "vote" | "heartbeat" | "outdated", term: number }} Message */
/** @typedef {{ term: number, votedFor: string | null }} Ballot */

// Node 20 has no node:sqlite. There, install better-sqlite3, which takes the same calls.
const Database =
  Object(process.getBuiltinModule("node:sqlite")).DatabaseSync ?? createRequire(import.meta.url)("better-sqlite3")

/**
 * @param {string} folder
 * @param {boolean} flushes
 */
function openStorage(folder, flushes) {
  const db = new Database(join(folder, "raft.db"))
  // The lock keeps a second process from voting under this node's name. A crash releases it.
  db.exec(`
    pragma locking_mode = exclusive;
    pragma synchronous = ${flushes ? "full" : "off"};
    pragma journal_mode = wal;
    create table if not exists ballot (id integer primary key, term integer not null, votedFor text)`)
  const replace = db.prepare("replace into ballot values (1, ?, ?)")

  return {
    /** @returns {Ballot} */
    load: () => db.prepare("select term, votedFor from ballot").get() ?? { term: 0, votedFor: null },
    /** @param {Ballot} ballot */
    save({ term, votedFor }) {
      // Bug 1: save null in place of votedFor. A node that restarts then votes twice in one term.
      replace.run(term, votedFor)
    },
  }
}

/**
 * Its election timeout is 150 to 300 ms.
 *
 * @param {import("drydock/chaos").ElectionNode<Message>} node
 */
export function startRaft({ id, peers, folder, send, onMessage }, { flushes = true } = {}) {
  const storage = openStorage(folder, flushes)
  // Bug 2: begin with { term: 0, votedFor: null }. After restarts, old terms are then won again.
  let ballot = storage.load()
  /** @type {Set<string>} */
  const voters = new Set()
  /** @type {NodeJS.Timeout | undefined} */
  let timer
  // Bug 3: write >= here. Of four nodes, each half then elects a leader.
  const leads = () => voters.size > (peers.length + 1) / 2

  /**
   * SQLite commits before it returns, so no message tells of a ballot that a crash could lose.
   *
   * @param {Ballot} next
   */
  function setBallot(next) {
    if (next.term > ballot.term) voters.clear()
    storage.save(next)
    ballot = next
  }

  /** @param {Message["type"]} type */
  function broadcast(type) {
    for (const peer of peers) send(peer, { type, term: ballot.term })
  }

  function restartTimer() {
    clearTimeout(timer)
    timer = setTimeout(campaign, 150 + Math.random() * 150)
  }

  function campaign() {
    restartTimer()
    if (leads()) return
    setBallot({ term: ballot.term + 1, votedFor: id })
    voters.add(id)
    broadcast("request-vote")
  }

  onMessage((from, { type, term }) => {
    if (term < ballot.term) return send(from, { type: "outdated", term: ballot.term })
    if (term > ballot.term) setBallot({ term, votedFor: null })

    if (type === "heartbeat") restartTimer()
    if (type === "vote" && voters.has(id)) voters.add(from)
    if (type === "request-vote" && (ballot.votedFor ?? from) === from) {
      setBallot({ term, votedFor: from })
      restartTimer()
      send(from, { type: "vote", term })
    }
  })

  setInterval(() => {
    if (leads()) broadcast("heartbeat")
  }, 75)
  restartTimer()
  return () => ({ leads: leads(), term: ballot.term })
}
