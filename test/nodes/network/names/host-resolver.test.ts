import { mkdtempSync, rmSync, writeFileSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { afterEach, beforeEach, expect, test } from "vitest"
import { hostResolver, parseResolvConf } from "../../../../nodes/network/names/host-resolver.ts"

let folder = ""
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), "drydock-resolver-"))
})
afterEach(() => rmSync(folder, { recursive: true }))

const file = (name: string): string => join(folder, name)
const files = () => ({ resolvConf: file("resolv.conf"), resolved: file("resolved.conf"), engine: file("daemon.json") })

test("resolv.conf is read as resolvers read it", () => {
  const text = `# nameserver 1.1.1.1
; nameserver 1.1.1.1
search example.com
nameserver  192.0.2.1 # the router
\tnameserver fe80::1%eth0
nameserver nonsense
options timeout:1 rotate
options\tndots:2`
  expect(parseResolvConf(text)).toEqual({
    nameServers: ["192.0.2.1", "fe80::1%eth0"],
    options: ["timeout:1", "rotate", "ndots:2"],
  })
})

test("changes to resolv.conf are picked up, also if the file was missing before", () => {
  const read = hostResolver(files())
  expect(read().nameServers).toEqual([])
  writeFileSync(file("resolv.conf"), "nameserver 192.0.2.1\n")
  expect(read().nameServers).toEqual(["192.0.2.1"])
  writeFileSync(file("resolv.conf"), "nameserver 192.0.2.1\nnameserver 192.0.2.2\n")
  expect(read().nameServers).toEqual(["192.0.2.1", "192.0.2.2"])
})

test("systemd-resolved is asked first, and then its upstream servers", () => {
  writeFileSync(file("resolv.conf"), "nameserver 127.0.0.53\noptions edns0 trust-ad\n")
  const read = hostResolver(files())
  expect(read().nameServers).toEqual(["127.0.0.53"])
  writeFileSync(file("resolved.conf"), "nameserver 192.0.2.3\n")
  expect(read().nameServers).toEqual(["127.0.0.53", "192.0.2.3"])
})

test("the name servers of the engine's configuration come in place of the host's", () => {
  writeFileSync(file("resolv.conf"), "nameserver 192.0.2.1\noptions timeout:1\n")
  writeFileSync(file("daemon.json"), '{"dns": ["192.0.2.4"]}')
  const read = hostResolver(files())
  expect(read()).toEqual({ nameServers: ["192.0.2.4"], options: ["timeout:1"] })
  expect(hostResolver({ ...files(), nameServers: ["192.0.2.5"] })().nameServers).toEqual(["192.0.2.5"])
  writeFileSync(file("daemon.json"), "not JSON")
  expect(read().nameServers).toEqual(["192.0.2.1"])
})
