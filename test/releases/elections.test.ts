import { readFileSync } from "node:fs"
import fc from "fast-check"
import { Redis } from "ioredis"
import { expect, it } from "vitest"
import { assertElection, type ElectionSpec } from "../../sim/chaos/index.ts"
import { keptFile } from "./kept-file.ts"

interface Message {
  readonly type: "ask" | "yes" | "beat" | "late"
  readonly term: number
}

/** A majority vote. Unless it `saves`, a restart forgets the vote. */
const election = (saves: boolean): ElectionSpec<Message> => ({
  timeout_ms: 300,
  checks: ["term", "recovery", "failover"],
  start({ id, peers, send, onMessage, disk }) {
    let term = Number(disk.get("term") ?? 0)
    let timer: ReturnType<typeof setTimeout> | undefined
    const votes = new Set<string>()
    const leads = () => 2 * votes.size > peers.length + 1

    function broadcast(type: Message["type"]) {
      for (const peer of peers) send(peer, { type, term })
    }
    function resetTimer() {
      clearTimeout(timer)
      timer = setTimeout(campaign, 150 + 150 * Math.random())
    }
    async function enter(next: number) {
      term = next
      votes.clear()
      if (saves) await disk.set("term", next)
      return term === next
    }
    async function campaign() {
      resetTimer()
      if (leads() || !(await enter(term + 1))) return
      votes.add(id)
      broadcast("ask")
    }

    onMessage(async (from, message) => {
      if (message.term < term) return send(from, { type: "late", term })
      if (message.type === "beat") resetTimer()
      if (message.term === term) {
        if (message.type === "yes" && votes.has(id)) votes.add(from)
        return
      }
      resetTimer()
      if ((await enter(message.term)) && message.type === "ask") send(from, { type: "yes", term })
    })
    setInterval(() => leads() && broadcast("beat"), 60)
    resetTimer()
    return () => ({ leads: leads(), term })
  },
})

const kept = (release: string, name: string) => JSON.parse(readFileSync(keptFile(release, name), "utf8"))

it.each(["0.5.0", "0.6.0", "0.7.0", "0.8.0", "0.9.0", "0.10.0", "0.11.0", "0.12.0", "0.13.0", "0.14.0", "0.15.0"])(
  "an election's schedule of %s still finds the forgotten vote, and passes once the vote is saved",
  async (release) => {
    const { schedule } = kept(release, "chaos-election.json")
    const term = ["0.12.0", "0.13.0", "0.14.0", "0.15.0"].includes(release) ? 2 : 1
    await expect(assertElection(fc, election(false), { schedule })).rejects.toThrow(`both won term ${term}`)
    await assertElection(fc, election(true), { schedule })
  },
)

it.each(["0.7.0", "0.8.0", "0.9.0", "0.10.0", "0.11.0", "0.12.0", "0.13.0", "0.14.0", "0.15.0"])(
  "an election's schedule of %s with slow links, a stop and a rolling restart passes with the same counts",
  async (release) => {
    const { schedule, saving } = kept(release, "chaos-election-stop.json")
    expect(await assertElection(fc, election(true), { schedule })).toMatchObject(saving)
  },
)

const acquire = `local holder = redis.call("get", KEYS[1])
  if not holder or holder == ARGV[1] then return redis.call("set", KEYS[1], ARGV[1], "PX", 3000) end`

/** A lease in Redis. Unless it `isCareful`, it counts the lease from the reply. */
const lease = (isCareful: boolean): ElectionSpec => ({
  store: "redis",
  timeout_ms: 3000,
  checks: ["overlap", "recovery", "failover"],
  start({ id }) {
    const redis = new Redis({ host: "store.invalid" }).on("error", () => {})
    let until = 0
    setInterval(async () => {
      const asked = performance.now()
      if (await redis.eval(acquire, 1, "leader", id).catch(() => null))
        until = (isCareful ? asked : performance.now()) + 2800
    }, 1000)
    return () => ({ leads: performance.now() < until })
  },
})

it.each(["0.6.0", "0.7.0", "0.8.0", "0.9.0", "0.10.0", "0.11.0", "0.12.0", "0.13.0", "0.14.0", "0.15.0"])(
  "a lease's schedules of %s still find the late reply, and pass with the same counts once it is fixed",
  async (release) => {
    const { schedule, careless, careful, storeFaults, carefulUnderStoreFaults } = kept(
      release,
      "chaos-election-redis.json",
    )
    await expect(assertElection(fc, lease(false), { schedule })).rejects.toThrow(careless)
    expect(await assertElection(fc, lease(true), { schedule })).toMatchObject(careful)
    expect(await assertElection(fc, lease(true), { schedule: storeFaults })).toMatchObject(carefulUnderStoreFaults)
  },
)

it.each([
  ["0.9.0", "late"],
  ["0.10.0", "late"],
  ["0.10.0", "vanish"],
  ["0.11.0", "late"],
  ["0.11.0", "vanish"],
  ["0.13.0", "lagging"],
  ["0.15.0", "lagging"],
])("an election's schedule of %s with the fault '%s' passes with the same counts", async (release, fault) => {
  const { schedule, saving } = kept(release, `chaos-election-${fault}.json`)
  expect(await assertElection(fc, election(true), { schedule })).toMatchObject(saving)
})

it.each(["0.12.0", "0.13.0", "0.14.0", "0.15.0"])(
  "the storms of %s pass with the same counts, and its shrunk duel still finds the forgotten vote",
  async (release) => {
    const { storms, schedule, forgetting } = kept(release, "chaos-election-storms.json")
    for (const storm of storms)
      expect(await assertElection(fc, election(true), { schedule: storm.schedule })).toMatchObject(storm.saving)
    await expect(assertElection(fc, election(false), { schedule })).rejects.toThrow(forgetting)
  },
)

it("the successions of 0.15.0 pass with the same counts", async () => {
  for (const { schedule, saving } of kept("0.15.0", "chaos-election-successions.json").storms)
    expect(await assertElection(fc, election(true), { schedule })).toMatchObject(saving)
})
