// Reads from a stack's history how its leader has judged a release.

import type { ShownRelease, StackHistory } from "../../nodes/protocol/release.ts"
import { exitCodes, type Verdict } from "./exit-codes.ts"

/** How a wait has ended for one service. */
export interface Outcome {
  readonly verdict: Verdict
  readonly reason?: string | undefined
}

interface Judged {
  readonly name: string
  outcome: Outcome | undefined
}

/** Undefined if the leader does not judge it, or has gone on to another deploy. The client's own view counts then. */
export function supervisedRelease({ Releases, IsSupervised }: StackHistory, number: number): ShownRelease | undefined {
  const release = Releases.find((kept) => kept.Number === number)
  if (release?.Outcome?.Undo?.State === "committed") return release
  return IsSupervised && release?.Outcome && release === Releases.at(-1) ? release : undefined
}

const isWell = ({ outcome }: Judged): boolean => outcome !== undefined && exitCodes[outcome.verdict] === 0

/** Puts the leader's verdicts in place of the client's, and returns whether the wait is over. */
export function applyOutcome(release: ShownRelease | undefined, services: ReadonlyArray<Judged>): boolean {
  const { State, Failures = [], Undo } = release?.Outcome ?? {}
  if (State === "deploying") {
    const awaited = release?.WaitsFor?.map(({ Name }) => Name) ?? []
    for (const service of services) if (awaited.includes(service.name)) service.outcome = undefined
    // A command waits only for its own services.
    return awaited.length > 0 && services.every(isWell)
  }

  for (const service of State === "failed" || State === "superseded" ? services : []) {
    const failure = Failures.find(({ Name }) => Name === service.name)
    // If only this service is rolled back, the command waits until that is done.
    const isRollingBack = failure?.Verdict === "rolled back" && Undo === undefined
    if (failure && !isRollingBack) service.outcome = { verdict: failure.Verdict, reason: failure.Reason }
  }
  return Undo !== undefined || services.every(({ outcome }) => outcome)
}
