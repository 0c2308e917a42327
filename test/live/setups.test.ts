import { execFile } from "node:child_process"
import { promisify } from "node:util"
import { afterEach, beforeEach, describe, expect, it } from "vitest"
import { missingDockerd } from "../../testbed/dockerd.ts"
import { eventually } from "../../testbed/eventually.ts"
import { Lan, type Machine, within } from "../../testbed/lan.ts"
import { HostWithSetups, setupsNamed } from "../../testbed/setups/apply.ts"

describe.skipIf(missingDockerd() !== undefined)("a test host", () => {
  let lan: Lan
  let machine: Machine

  beforeEach(() => {
    lan = new Lan()
    machine = lan.add()
  })

  afterEach(() => lan.remove())

  const sh = async (script: string): Promise<string> =>
    (await promisify(execFile)(...within(machine.namespace, "sh", ["-c", script]))).stdout

  it("applies its set-ups, and repeatedly removes the rules that they tidy", async () => {
    const host = new HostWithSetups("host", machine, setupsNamed("strict-sysctls,tidied-rules"))
    const kernels = await sh("ip rule")
    await host.boot()
    await host.prepare()
    expect(await sh("sysctl -n net.ipv4.conf.all.rp_filter")).toBe("1\n")
    host.begin()
    for (const round of [1, 2]) {
      await sh(`ip rule add pref 3000${round} lookup 5; iptables -A INPUT -p tcp -j ACCEPT`)
      await eventually("they are gone", async () => {
        expect(await sh("ip rule")).toBe(kernels)
        expect(await sh("iptables -S INPUT")).toBe("-P INPUT ACCEPT\n")
      })
    }
    await host.end()
  })

  it("refuses an unknown setup", () => {
    expect(() => setupsNamed("tidied-rules,tidy")).toThrow("no set-up is called tidy; there are tidied-rules")
  })
})
