import { differences } from "../../core/model/differences.ts"
import type { Subject } from "./rule.ts"

/** For each row of the table of differences, whether a target takes Drydock's side. Empty for docker compose. */
type Sides = Readonly<Partial<Record<keyof typeof differences, boolean>>>

const allSides = (isDrydock: boolean): Sides =>
  Object.fromEntries(Object.keys(differences).map((row) => [row, isDrydock]))

const sides: Readonly<Record<string, Sides>> = { drydock: allSides(true), swarm: allSides(false) }

/** What the target of a rehearsal does where Drydock differs from Docker's swarm. */
export const sidesOf = (as: Subject["as"]): Sides => sides[as] ?? {}
