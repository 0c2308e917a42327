import { readFileSync } from "node:fs"
import { join } from "node:path"
import type { Manifest } from "../../../cli/backup/manifest.ts"
import { Shop } from "../../support/shop.ts"

export const backUp = (shop: Shop, exitCode = 0, folder = "saved"): Promise<string> =>
  shop.does(`backup --no-encrypt ${folder}`, exitCode)

export const manifestOf = (shop: Shop, folder = "saved"): Manifest =>
  JSON.parse(readFileSync(join(shop.folder, folder, "manifest.json"), "utf8"))

/**
 * Restores the state in a folder on fresh hosts, as the manual says: on manager1, which these workers then join. It
 * waits a while, so that the services which do not wait for their data start without it.
 */
export async function onFreshHosts(
  old: Shop,
  workers: ReadonlyArray<string>,
  folder = join(old.folder, "saved"),
): Promise<Shop> {
  const count = Math.max(0, ...workers.map((name) => Number(name.replace("worker", ""))))
  const fresh = new Shop({ seed: "fresh", workers: count, start: old.cluster.now + 3_600_000 })
  for (const { name: host } of fresh.cluster.world.hosts.toReversed())
    fresh.cluster.apply({ type: "leave", host, force: true })
  fresh.cluster.run("5s")
  await fresh.does(`swarm restore ${folder}`)
  fresh.cluster.run("5s")

  for (const { ID, Spec } of fresh.cluster.nodes())
    if (Spec.Role === "worker") await fresh.does(`node rm --force ${ID}`)
  for (const host of workers) fresh.cluster.act({ do: "join", host, role: "worker" })
  fresh.cluster.run("1m")
  return fresh
}
