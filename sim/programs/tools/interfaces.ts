import ipaddr from "ipaddr.js"
import { macOf, withoutPrefix } from "../../../core/ip.ts"
import { isCapable } from "../../docker/engine/containers/capabilities.ts"
import type { CommandLine } from "../../docker/engine/options.ts"
import type { Process, Run } from "../../docker/kernel/process.ts"
import { complain } from "./tool.ts"

const forever = "       valid_lft forever preferred_lft forever\n"

/** `ip addr`, `ip link` and `ip route` show what a container has; nothing can be changed. */
export function* ip(process: Process, { operands: [object = "", command = "show"] }: CommandLine): Run<number> {
  const interfaces = process.kernel.network?.interfaces() ?? []
  if (!/^(s|show|l|ls|list)$/.test(command)) {
    const isAllowed = isCapable(process.user, "CAP_NET_ADMIN")
    yield* complain(process, isAllowed ? "changes are not simulated" : "RTNETLINK answers: Operation not permitted")
    return 2
  }
  if (/^r(o(u(te?)?)?)?$/.test(object)) {
    const [first] = interfaces.filter(({ gateway }) => gateway)
    if (first) yield* process.write(`default via ${first.gateway} dev eth${interfaces.indexOf(first)} \n`)
    for (const [at, { address }] of interfaces.entries())
      yield* process.write(
        `${ipaddr.IPv4.networkAddressFromCIDR(address)}/${address.split("/")[1]} dev eth${at} scope link  src ${withoutPrefix(address)} \n`,
      )
    return 0
  }
  const showsAddresses = /^a(d(d(r(e(ss?)?)?)?)?)?$/.test(object)
  if (!showsAddresses && !/^l(i(nk?)?)?$/.test(object)) {
    yield* complain(process, `invalid argument '${object}' to 'ip'`)
    return 1
  }
  yield* process.write(
    "1: lo: <LOOPBACK,UP,LOWER_UP> mtu 65536 qdisc noqueue state UNKNOWN qlen 1000\n    link/loopback 00:00:00:00:00:00 brd 00:00:00:00:00:00\n",
  )
  if (showsAddresses) yield* process.write(`    inet 127.0.0.1/8 scope host lo\n${forever}`)
  for (const [at, { address, mac }] of interfaces.entries()) {
    const name = `eth${at}`
    yield* process.write(
      `${at + 2}: ${name}@if${at + 3}: <BROADCAST,MULTICAST,UP,LOWER_UP,M-DOWN> mtu 1500 qdisc noqueue state UP \n    link/ether ${mac ?? macOf(withoutPrefix(address))} brd ff:ff:ff:ff:ff:ff\n`,
    )
    const broadcast = ipaddr.IPv4.broadcastAddressFromCIDR(address)
    if (showsAddresses) yield* process.write(`    inet ${address} brd ${broadcast} scope global ${name}\n${forever}`)
  }
  return 0
}

/** Its name, or with -i its addresses. */
export function* hostname(process: Process, { options, operands: [given] }: CommandLine): Run<number> {
  if (given !== undefined) {
    const isAllowed = isCapable(process.user, "CAP_SYS_ADMIN")
    yield* complain(process, isAllowed ? "changes are not simulated" : "sethostname: Operation not permitted")
    return 1
  }
  const addresses = process.kernel.network?.interfaces().map(({ address }) => withoutPrefix(address)) ?? []
  yield* process.write(`${options.has("i") || options.has("I") ? addresses.join(" ") : process.hostname}\n`)
  return 0
}

/** Without arguments what is mounted. The rest needs a capability that containers ordinarily lack. */
export function* mount(process: Process, { operands }: CommandLine): Run<number> {
  if (operands.length === 0 && process.name === "mount") {
    for (const line of process.files.read("/proc/mounts").trimEnd().split("\n")) {
      const [source, path, type, options] = line.split(" ")
      yield* process.write(`${source} on ${path} type ${type} (${options})\n`)
    }
    return 0
  }
  const isAllowed = isCapable(process.user, "CAP_SYS_ADMIN")
  yield* complain(process, isAllowed ? "not simulated" : "permission denied (are you root?)")
  return 1
}

export function* ifconfig(process: Process, { operands: [wanted] }: CommandLine): Run<number> {
  const own = (process.kernel.network?.interfaces() ?? []).map(({ address, mac }, at) => [
    `eth${at}`,
    `Ethernet  HWaddr ${mac ?? macOf(withoutPrefix(address))}`,
    address,
  ])
  for (const [name = "", link, address = ""] of [...own, ["lo", "Local Loopback", "127.0.0.1/8"]]) {
    const mask = ipaddr.IPv4.subnetMaskFromPrefixLength(Number(address.split("/")[1]))
    if (name === (wanted ?? name))
      yield* process.write(
        `${name.padEnd(10)}Link encap:${link}\n          inet addr:${withoutPrefix(address)}  Mask:${mask}\n\n`,
      )
  }
  return 0
}
