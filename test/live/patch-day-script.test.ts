// The manual's script for patch day on real engines, whose services reserve 60% of the memory and have no labels.

import { totalmem } from "node:os"
import { describe, expect, it, onTestFinished } from "vitest"
import { missingDockerd } from "../../testbed/dockerd.ts"
import { startFleet } from "../../testbed/fleet.ts"
import { cutPower, restorePower } from "../../testbed/power.ts"
import { missingRealImages } from "../../testbed/real-images.ts"
import { drydockOn, startDatabase } from "../../testbed/volumes/database.ts"
import { patchDay } from "../docs/patch-day.ts"

const words = (line: string): Array<string> => line.split(/\s+/).filter(Boolean)
const member = "[ -f /member/id ] || hostname >/member/id; exec sleep 86400"

describe.skipIf((missingDockerd() ?? missingRealImages()) !== undefined)("the script for patch day", () => {
  it.for([
    { on: "three workers", workers: 3, members: 3, webs: 5, shares: { db: 0.4, set: 0.15, web: 0.19 } },
    { on: "a cluster of one node", workers: 0, members: 1, webs: 2, shares: { db: 0.25, set: 0.15, web: 0.1 } },
  ])(
    "on $on reboots only empty hosts, and loses no row",
    { timeout: 1_200_000 },
    async ({ workers, members, webs, shares }) => {
      const fleet = await startFleet({ managers: 1, workers })
      onTestFinished(() => fleet.end())
      const { nodes } = fleet.cluster
      const manager = nodes[0] ?? expect.unreachable("there is no manager")
      const patched = (workers > 0 ? nodes.slice(1) : nodes).map(({ name }) => name)
      const reserving = (share: number): string =>
        `--constraint node.role==${workers > 0 ? "worker" : "manager"} --reserve-memory ${Math.floor(share * totalmem())}`
      const create = (flags: string, script: string) =>
        drydockOn(
          manager,
          ...words(
            `service create --quiet --no-resolve-image --init --update-monitor 1ms ${flags} real/postgres sh -c`,
          ),
          script,
        )

      /** The files of all members, read in the containers that the engines list. */
      async function readIdentities(): Promise<ReadonlyArray<string>> {
        const lists = fleet.engines.map(async (engine) => {
          const ids = await engine.docker("ps", "--quiet", "--filter", "label=com.docker.swarm.service.name=set")
          return Promise.all(words(ids).map((id) => engine.docker("exec", id, "cat", "/member/id")))
        })
        return (await Promise.all(lists)).flat().sort()
      }

      const database = await startDatabase(fleet, manager, 500, reserving(shares.db))
      onTestFinished(() => database.end())
      const apart = "--replicas-max-per-node 1 --mount src=member-{{.Task.Slot}},dst=/member"
      await create(`--name set --replicas ${members} ${apart} ${reserving(shares.set)}`, member)
      await create(`--name web --replicas ${webs} ${reserving(shares.web)}`, "exec sleep 86400")
      const identities = await readIdentities()

      const atReboot: Record<string, string> = {}
      const { code, output } = await patchDay(`unix://${manager.socketPath}`, patched, async (name) => {
        const index = nodes.findIndex((node) => node.name === name)
        const engine = fleet.engines[index] ?? expect.unreachable()
        atReboot[name] = await engine.docker(
          "ps",
          "--format",
          "{{.Names}}",
          "--filter",
          "label=com.docker.swarm.task.id",
        )
        await cutPower(fleet, index)
        await restorePower(fleet, index)
      })

      expect([code, atReboot], output).toEqual([0, Object.fromEntries(patched.map((name) => [name, ""]))])
      expect(identities).toHaveLength(members)
      expect([(await database.audit()).lost, await readIdentities()]).toEqual([0, identities])
      // With three workers, the database finds another node in every drain.
      if (workers > 0) expect(output).not.toMatch(/is drained, but .*db\.1/)
    },
  )
})
