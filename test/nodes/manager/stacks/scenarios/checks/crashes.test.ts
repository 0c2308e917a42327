// Releases are judged by a request afterwards, while the leader or the check's node crashes at a random moment.

import { expect, it } from "vitest"
import { Random } from "../../../../../../core/random.ts"
import { randomRuns } from "../../../../../support/runs.ts"
import { CheckedShop, script, watching, web } from "./checked-shop.ts"

/** Slow enough for a crash to hit it. */
const command = "sh -c 'sleep 3; wget -T 2 -qO- http://web/cart'"

/** With one attempt, nothing but the leader's care keeps a lost node from failing a good release. */
const checks = [script({ command }), script({ command, restart: "no" }), watching()]

const releasesPerCluster = 5

/** The host of the check's newest task that has one. */
function hostOfCheck({ cluster }: CheckedShop): string | undefined {
  const tasks = cluster.tasks("shop_check").filter(({ NodeID }) => NodeID)
  return cluster.hostOf(tasks.toSorted((a, b) => a.CreatedAt.localeCompare(b.CreatedAt)).at(-1))
}

const hasCheckBegun = ({ cluster }: CheckedShop, since: number): boolean =>
  cluster.tasks("shop_check").some(({ NodeID, CreatedAt }) => NodeID && Date.parse(CreatedAt) > since)

async function releaseWithCrash(shop: CheckedShop, random: Random, services: object): Promise<void> {
  const { cluster } = shop
  const began = cluster.now
  await shop.push(services, 0, "--detach")

  // Most crashes hit the check, and the others any moment from the rollout to the rollback.
  const hitsCheck = random.int(3) > 0
  if (hitsCheck) cluster.runUntil(() => hasCheckBegun(shop, began))
  cluster.run(random.int(hitsCheck ? 4_000 : 40_000))
  const host = (random.int(2) === 0 ? cluster.leader() : hostOfCheck(shop)) ?? expect.unreachable()
  cluster.act({ do: "crash", host })
  cluster.run(1_000 + random.int(40_000))
  cluster.act({ do: "start", host })
  cluster.converge({ allowRollback: true, within: "10m" })
}

function expectVerdicts(isBroken: boolean, releases: number, title: string): void {
  const seeds = Array.from({ length: Math.ceil(releases / releasesPerCluster) }, (_, index) => index + 1)
  it.for(seeds)(`${title} (seed %i)`, async (seed) => {
    const random = new Random(`${seed} ${isBroken}`)
    const shop = new CheckedShop({ seed: String(seed), managers: 3, workers: 1 })
    const check = checks[seed % checks.length]
    await shop.push({ web: web(1), check })

    const count = Math.min(releasesPerCluster, releases - (seed - 1) * releasesPerCluster)
    for (let version = 2; version < 2 + count; version++) {
      await releaseWithCrash(shop, random, { web: web(version, isBroken), check })
      const [last] = (await shop.releases()).slice(-1)
      expect([shop.cart(), last?.Action, last?.Outcome], `version ${version}`).toEqual([
        isBroken ? 1 : version,
        isBroken ? "rollback" : "deploy",
        { State: "good" },
      ])
    }
  })
}

expectVerdicts(true, randomRuns(30), "releases that are healthy but broken are all undone")
expectVerdicts(false, randomRuns(100), "no good release is undone")
