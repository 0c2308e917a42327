import { expect, it } from "vitest"
import { describeRemedy } from "../../compose/spec-support.ts"
import { Cluster } from "../../sim/index.ts"

function deploy(keys: string, compat: "swarm" | "spec"): string {
  const text = `services: { db: { image: nginx }, web: { image: nginx, ${keys} } }`
  try {
    return new Cluster({ seed: 1, managers: 1, workers: 0 }).deploy({ text }, "s", { compat }).join("\n")
  } catch (error) {
    return String(error)
  }
}

it.each([
  ["storage_opt", "storage_opt: { size: 1G }"],
  ["volume_driver", "volume_driver: local"],
  ["volumes_from", "volumes_from: [db]"],
  ["cpu_count", "cpu_count: 1"],
  ["network_mode", 'mem_limit: 1g, network_mode: "service:db"'],
])("--compat spec is not advised for %s, which it does not honour either", (key, keys) => {
  expect(deploy(keys, "spec")).toContain(key)
  expect(deploy(keys, "swarm")).toContain(key)
  expect(deploy(keys, "swarm")).not.toContain("--compat spec")
})

it.each(["mem_limit: 1g", "cpus: 1, cpu_count: 1"])("--compat spec is advised for %s", (keys) => {
  expect(deploy(keys, "swarm")).toContain("--compat spec")
  expect(deploy(keys, "spec")).not.toContain("Error")
})

it("the remedy for an ignored key depends on its value", () => {
  expect(describeRemedy("pid", "host")).toContain("--compat spec")
  expect(describeRemedy("pid", "service:db")).not.toContain("--compat spec")
  expect(describeRemedy("network_mode", "bridge")).not.toContain("--compat spec")
})
