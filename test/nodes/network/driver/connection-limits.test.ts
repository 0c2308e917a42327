import { expect, test } from "vitest"
import { ConnectionLimits, smallConnectionTable } from "../../../../nodes/network/driver/connection-limits.ts"

const statistics = (entries: number, failed: number): string =>
  `entries  clashres found insert insert_failed drop\n${[0, failed].map((one) => `${entries.toString(16)} 0 0 0 ${one.toString(16)} 0`).join("\n")}\n`

function host() {
  const files = new Map([["/proc/sys/net/netfilter/nf_conntrack_max", "262144\n"]])
  const warnings: Array<string> = []
  const limits = new ConnectionLimits({ warn: (one) => warnings.push(one), read: (path) => files.get(path) ?? "" })
  return { files, warnings, limits }
}

test("a connection table that is nearly full is logged, and again only after ten minutes", () => {
  const { files, warnings, limits } = host()
  limits.check(0, [], false)
  files.set("/proc/sys/net/netfilter/nf_conntrack_count", "262000\n")
  for (const now of [5_000, 10_000]) limits.check(now, [], false)
  expect(warnings).toEqual([expect.stringContaining("raise net.netfilter.nf_conntrack_max")])
  limits.check(700_000, [], false)
  expect(warnings).toHaveLength(2)
})

test.each([
  ["the host", "self", true, "4032 through each node"],
  ["a container", "77", false, "about 60000"],
])("connections that %s drops for lack of source ports are logged with the limit", (_, process, isDivided, limit) => {
  const { files, warnings, limits } = host()
  const check = (entries: number, failed: number) => {
    files.set(`/proc/${process}/net/stat/nf_conntrack`, statistics(entries, failed))
    limits.check(0, [77], isDivided)
  }
  check(60_000, 5)
  check(10, 6)
  expect(warnings).toEqual([])
  check(60_000, 26)
  expect(warnings).toEqual([expect.stringContaining(limit)])
})

test("the check of a host warns of the connection table of a 1 GB server, but not of a large or unknown one", () => {
  expect(smallConnectionTable(() => "7680\n")[0]?.what).toContain("only 7680 connections")
  for (const size of ["65536\n", "0\n", ""]) expect(smallConnectionTable(() => size)).toEqual([])
})
