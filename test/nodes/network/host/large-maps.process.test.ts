import { spawnSync } from "node:child_process"
import { expect, it } from "vitest"
import { rangesTable } from "../../../../nodes/network/driver/port-ranges.ts"
import { publishedPortTables } from "../../../../nodes/network/driver/published-ports.ts"
import { inPortions } from "../../../../nodes/network/host/large-maps.ts"

/** Applies the scripts in turn in a new user namespace, and lists the rules. */
function applyAll(scripts: ReadonlyArray<string>) {
  const each = `while IFS= read -r -d '' script; do nft -f - <<<"$script" || exit; done; nft list ruleset`
  const input = scripts.map((script) => `${script}\0`).join("")
  return spawnSync("unshare", ["--map-root-user", "--net", "bash", "-c", each], { input, encoding: "utf8" })
}

const cannot = applyAll(["table ip probe {}"]).status !== 0
if (cannot) process.stderr.write("skipped: this needs nft and user namespaces\n")

it.skipIf(cannot)("the rules of 20,000 ports with other target ports can be applied in a user namespace", () => {
  const targets = [{ nodeId: "n1", taskId: "t1", port: 30_000, address: "10.0.0.5" }]
  const routes = Array.from({ length: 20_000 }, (_, shift) => ({
    protocol: "udp" as const,
    publishedPort: 10_000 + shift,
    targets,
    shift,
  }))
  const sizes = { vxlanNodes: new Set<string>(), vxlanMtu: 1_230, mtu: 1_450 }
  const tables = publishedPortTables({
    bridge: "bridge",
    subnet: "10.0.0.0/24",
    host: "::",
    sizes,
    routes,
    sourcePorts: undefined,
  })
  const { status, stdout } = applyAll(inPortions(tables.get(rangesTable) ?? ""))
  expect(status).toBe(0)
  expect(stdout.match(/\d{5} : \d{5}/g)).toHaveLength(20_000)
  expect(stdout).toContain("29999 : 49999")
})
