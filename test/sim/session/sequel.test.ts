import { expect, it } from "vitest"
import { digestOf } from "../../../sim/session/digest.ts"
import { LiveSession } from "../../../sim/session/live-session.ts"
import { Replay, Sequel } from "../../../sim/session/replay.ts"

const options = { seed: "sequel", managers: 3, workers: 2, start: 1_767_225_600_000 }

function played(): LiveSession {
  const session = new LiveSession(options)
  session.cluster.converge()
  session.ask({ op: "service.list", filters: {}, status: false })
  session.apply({ type: "crash", host: "manager1" })
  session.cluster.run(3_000)
  session.apply({ type: "start", host: "manager1" })
  session.cluster.run(2_000)
  return session
}

/** The same session up to shortly before the crash, and what is still to come of it. */
function begun(whole: LiveSession): { readonly session: LiveSession; readonly sequel: Sequel } {
  const { entries } = whole.log
  const session = new LiveSession(options)
  const crash = entries.find(({ input }) => input.type === "crash")
  new Replay(session, entries).advance({ at: (crash?.at ?? 0) - 100 })
  return { session, sequel: new Sequel(session, entries.slice(session.log.entries.length)) }
}

it("a resumed run without new inputs repeats the original, event for event", () => {
  const whole = played()
  const { session, sequel } = begun(whole)
  while (session.moment.at < whole.moment.at) sequel.runUntil(Math.min(session.moment.at + 7, whole.moment.at))
  expect(session.log.entries).toEqual(whole.log.entries)
  expect(digestOf(session.cluster)).toBe(digestOf(whole.cluster))
})

it("a resumed run skips recorded inputs that a new input has made impossible", () => {
  const whole = played()
  const { session, sequel } = begun(whole)
  session.apply({ type: "remove", host: "manager1" })
  sequel.runUntil(whole.moment.at)
  expect(session.moment.at).toBe(whole.moment.at)
  expect(session.cluster.leader()).toMatch(/manager[23]/)
})
