import { type ChildProcess, execFile, spawn } from "node:child_process"
import { readlink } from "node:fs/promises"
import { promisify } from "node:util"
import fc from "fast-check"
import { afterAll, describe, expect, it } from "vitest"
import { hostPlaces } from "../../nodes/network/driver/wanted-host.ts"
import { hostKernel } from "../../nodes/network/host/kernel.ts"
import { withFamily } from "../../nodes/network/host/state.ts"
import { missingDockerd } from "../../testbed/dockerd.ts"
import { eventually } from "../../testbed/eventually.ts"
import { Lan, within } from "../../testbed/lan.ts"
import { TestedHost, told } from "../nodes/network/host/host-world.ts"

/** What others do to a host. */
const hands = [
  "ip rule flush; ip rule add pref 32766 lookup main",
  "ip route flush table 56577",
  "ip route flush table 56578",
  "ip neigh flush dev dd-ingress nud permanent",
  "iptables -F",
  "nft flush ruleset",
  "nft flush table ip drydock",
  "ip link del dv-front0000000",
  "ip link del dd-ingress",
  "ip link set dd-ingress down; ip link set dv-ingress down",
  "ip address add 10.0.1.9/24 dev dd-front0000000",
  "bridge fdb append 00:00:00:00:00:00 dev dv-front0000000 dst 198.51.100.9",
  "echo 1 > /proc/sys/net/ipv4/conf/dd-ingress/rp_filter",
] as const

const rounds = 10

describe.skipIf(missingDockerd() !== undefined)("a host", () => {
  const lan = missingDockerd() === undefined ? new Lan() : undefined
  const sleepers: Array<ChildProcess> = []

  afterAll(() => {
    for (const one of sleepers) one.kill()
    lan?.remove()
  })

  /** Its firewall is as an engine leaves it. */
  async function start(): Promise<{ readonly host: TestedHost; readonly sh: (script: string) => Promise<string> }> {
    const { namespace } = lan?.add() ?? expect.unreachable()
    const sh = async (script: string) =>
      (await promisify(execFile)(...within(namespace, "sh", ["-c", `{ ${script}; } 2>&1; true`]))).stdout
    await sh("sysctl -qw net.ipv4.ip_forward=1; iptables -P FORWARD DROP; iptables -N DOCKER-USER")
    await sh("iptables -A FORWARD -j DOCKER-USER; ip route add default via 10.77.0.1")
    const sleeper = spawn(...within(namespace, "sleep", ["1d"]))
    sleepers.push(sleeper)
    const { pid } = sleeper
    if (pid === undefined) return expect.unreachable()
    await eventually("it is in the namespace", async () => {
      const [its, own] = await Promise.all([`/proc/${pid}/ns/net`, "/proc/self/ns/net"].map((path) => readlink(path)))
      return its !== own
    })
    const kernel = hostKernel({ ...hostPlaces, pid })
    const addBridge = async (name: string, address: string) => {
      await sh(`ip link add ${name} type bridge && ip address add ${address} dev ${name} && ip link set ${name} up`)
    }
    return { host: new TestedHost(kernel, addBridge), sh }
  }

  it("reaches the last desired state, whatever came before and whatever other programs changed", async () => {
    const { host, sh } = await start()
    const round = fc.record({
      before: fc.array(fc.oneof(told, fc.constantFrom(...hands)), { minLength: 4 }),
      last: told,
    })
    for (const { before, last } of fc.sample(round, { numRuns: rounds })) {
      for (const one of before) await (typeof one === "string" ? sh(one) : host.become(one))
      await host.become(last)
      const fresh = await start()
      await fresh.host.become(last)
      const { firewall, ...state } = await host.state()
      const { firewall: _, ...expected } = await fresh.host.state()
      expect(state, JSON.stringify([before, last])).toEqual(expected)
      const listed = await sh("nft list tables")
      expect([...state.tables.keys()].sort()).toEqual(
        hostPlaces.tables.filter((name) => listed.includes(`table ${withFamily(name)}\n`)).sort(),
      )
      const isNeeded = state.devices.has("dd-ingress") && firewall.includes("-P FORWARD DROP")
      expect(firewall.filter((rule) => rule.includes("dd-ingress"))).toHaveLength(isNeeded ? 2 : 0)
    }
  })
})
