import { expect, it } from "vitest"
import { Random } from "../../../core/random.ts"
import { damages, undetectedDamage } from "../../../sim/disk/damage.ts"
import { storedState } from "../stored-state.ts"

it.each(damages)("a %s is noticed, wherever on a disk it is", (damage) => {
  const random = new Random(damage)
  for (let i = 0; i < 500; i++) expect(undetectedDamage(storedState(), damage, random)).toBeUndefined()
})
