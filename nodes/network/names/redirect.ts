import { readFile } from "node:fs/promises"
import * as Effect from "effect/Effect"
import { orReport } from "../../../core/or-report.ts"
import { reporting } from "../../../core/unexpected.ts"
import { applyRules, type HostNetworkError, hostCommand } from "../driver/commands.ts"

/** The address of the engine's embedded DNS server inside a container. */
export const engineResolver = "127.0.0.11"
const table = "drydock-names"

export interface NameServerAddresses {
  /** The address of the cluster's name server on the network. */
  readonly server: string
  /** The node's own address on the network, from which queries for the engine's DNS server come. */
  readonly node: string
}

/**
 * Redirects a container's queries to the cluster's name server. This is for a container that was connected to a network
 * after it was created, because the engine only accepts other name servers at creation. For names that the cluster does
 * not know, its name server asks the engine's, at the container's own address.
 */
export const redirectNames = (
  pid: number,
  { server, node }: NameServerAddresses,
): Effect.Effect<void, HostNetworkError> =>
  Effect.gen(function* () {
    const udp = yield* resolverPort(pid, "udp")
    const tcp = yield* resolverPort(pid, "tcp")
    if (udp === undefined || tcp === undefined) return
    yield* redirectResolver(pid, server, [
      "chain serve {",
      "type nat hook prerouting priority -101;",
      `ip saddr ${node} udp dport 53 dnat to ${engineResolver}:${udp}`,
      `ip saddr ${node} tcp dport 53 dnat to ${engineResolver}:${tcp}`,
      "}",
    ])
  })

/**
 * Lets a container ask the cluster's name server in place of its engine, which would answer some names by itself.
 * Queries to the `former` name server addresses are redirected too.
 */
export const askClusterFirst = (
  pid: number,
  former: ReadonlyArray<string>,
  server: string,
): Effect.Effect<void, HostNetworkError> => redirectResolver(pid, server, [], former)

function redirectResolver(
  pid: number,
  server: string,
  more: ReadonlyArray<string>,
  former: ReadonlyArray<string> = [],
): Effect.Effect<void, HostNetworkError> {
  const asked = former.length > 0 ? `{ ${[engineResolver, ...former].join(", ")} }` : engineResolver
  const both = "meta l4proto { tcp, udp } th dport 53"
  // `route_localnet` would let other hosts and containers reach this container's loopback, so such packets are dropped.
  const guard = "chain guard { type filter hook prerouting priority -300; iifname != lo ip daddr 127.0.0.0/8 drop; }"
  const rules = tableRules([
    guard,
    `chain ask { type nat hook output priority -101; ip daddr ${asked} ${both} dnat to ${server}; }`,
    `chain leave { type nat hook postrouting priority 99; ip saddr 127.0.0.0/8 ip daddr ${server} masquerade; }`,
    ...more,
  ])
  // The redirection comes last, because a redirected query cannot leave the loopback until `route_localnet` is set.
  return applyRules(`table ip ${table} { ${guard}; }`, pid).pipe(
    Effect.andThen(hostCommand("sh", ["-c", "echo 1 >/proc/sys/net/ipv4/conf/all/route_localnet"], { pid })),
    Effect.andThen(applyRules(rules, pid)),
  )
}

/** Redirects the queries of a container that was created with other name server addresses to the current one. */
export const redirectServers = (
  pid: number,
  from: ReadonlyArray<string>,
  server: string,
): Effect.Effect<void, HostNetworkError> =>
  replaceTable(pid, [
    "chain ask {",
    "type nat hook output priority -101;",
    `ip daddr { ${from.join(", ")} } meta l4proto { tcp, udp } th dport 53 dnat to ${server}`,
    "}",
  ])

const tableRules = (chains: ReadonlyArray<string>): string =>
  [`table ip ${table} {}`, `delete table ip ${table}`, `table ip ${table} {`, ...chains, "}"].join("\n")

const replaceTable = (pid: number, chains: ReadonlyArray<string>): Effect.Effect<void, HostNetworkError> =>
  applyRules(tableRules(chains), pid)

/** The port on which the engine's resolver listens in a container. It differs each time. */
const resolverPort = (pid: number, protocol: "udp" | "tcp"): Effect.Effect<number | undefined> =>
  Effect.map(
    Effect.promise(() =>
      readFile(`/proc/${pid}/net/${protocol}`, "utf8").catch(
        reporting("cannot list a container's sockets", "ENOENT", "ESRCH"),
      ),
    ),
    (sockets = "") => {
      // 127.0.0.11 as the kernel writes it.
      const [, port] = /: 0B00007F:([0-9A-F]{4}) /.exec(sockets) ?? []
      return port === undefined ? undefined : Number.parseInt(port, 16)
    },
  )

/** Removes the redirection, so that only the engine answers again. */
export const restoreNames = (pid: number): Effect.Effect<void> =>
  applyRules(`table ip ${table} {}\ndelete table ip ${table}`, pid).pipe(
    orReport("cannot restore a container's DNS", /No such (file|process)/),
  )
