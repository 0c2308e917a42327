import { passageChanges } from "./firewall.ts"
import { type Device, type HostState, type WantedDevice, type WantedHost, withFamily } from "./state.ts"

/** The input for one program of the host: the lines of a batch, or a ruleset. */
export interface HostChange {
  readonly program: "ip" | "bridge" | "nft" | "iptables" | "sysctl"
  readonly lines: ReadonlyArray<string>
  /** Set if the change may fail, because what it removes may already be gone. */
  readonly mayFail?: true
}

/** The MAC address of a VXLAN device's default entries, which get frames for unknown destinations. */
export const unknownMac = "00:00:00:00:00:00"

/** The dummy address of RFC 7600. The kernel accepts no packets from an interface without an address. */
export const unnumbered = "192.0.0.8/32"

/**
 * The changes that bring a host from any state to the wanted one, in the order in which they must be made. Empty if
 * nothing differs. `hasRules` returns whether a table still has its wanted rules.
 */
export function changesTo(
  have: HostState,
  want: WantedHost,
  hasRules: (table: string) => boolean,
): ReadonlyArray<HostChange> {
  const isOther = ([name, rules]: readonly [string, string]): boolean =>
    rules === "" ? have.tables.has(name) : !hasRules(name)
  const guards = [...(want.guards ?? [])].filter(isOther)
  const tables = [...want.tables].filter(isOther)
  const isGone = ([, rules]: readonly [string, string]): boolean => rules === ""
  const removed = [...guards, ...tables].filter(isGone).map(([name]) => `delete table ${withFamily(name)}`)
  const rulesOf = (some: typeof tables) => some.filter((one) => !isGone(one)).map(([, rules]) => rules)
  const devices = [...want.devices].flatMap(([name, device]) => deviceChanges(name, have.devices.get(name), device))
  // An interface forgets all neighbours when its MAC address changes.
  const isForgotten = (neighbour: string): boolean =>
    devices.some(({ ip }) =>
      ip.some(
        (line) =>
          line.startsWith("link set ") && / address /.test(line) && neighbour.endsWith(` dev ${line.split(" ")[2]}`),
      ),
    )
  const neighbours = new Set([...have.neighbours].filter((one) => !isForgotten(one)))
  // An interface loses its routes when its last address is removed.
  const readdressed = devices.flatMap(({ ip }) =>
    ip.flatMap((line) => /^address del \S+( dev \S+)/.exec(line)?.[1] ?? []),
  )
  const routes = new Set([...have.routes].filter((one) => !readdressed.some((device) => one.includes(`${device} `))))
  const settings = [...(want.settings ?? [])].filter(([path, value]) => have.settings.get(path) !== value)
  const changes: ReadonlyArray<HostChange> = [
    { program: "nft", lines: [...removed, ...rulesOf(guards)] },
    {
      program: "ip",
      lines: [
        // What depends on a device is removed before it, and added after it.
        ...without("rule", have.rules, want.rules),
        ...without("route", have.routes, want.routes),
        ...without("neigh", have.neighbours, want.neighbours),
        ...devices.flatMap(({ ip }) => ip),
        ...having("neigh replace", neighbours, want.neighbours, "nud permanent"),
        ...having("route replace", routes, want.routes, "protocol kernel"),
        ...having("rule add", have.rules, want.rules, "protocol kernel"),
      ],
    },
    { program: "bridge", lines: devices.flatMap(({ bridge }) => bridge) },
    { program: "bridge", lines: devices.flatMap(({ forget }) => forget), mayFail: true },
    { program: "sysctl", lines: settings.map(([path, value]) => `${path}=${value}`) },
    { program: "iptables", lines: want.passable ? passageChanges(have.firewall, want.passable) : [] },
    { program: "nft", lines: rulesOf(tables) },
  ]
  return changes.filter(({ lines }) => lines.length > 0)
}

type Texts = ReadonlySet<string>

const without = (object: string, have: Texts, want: Texts | undefined): ReadonlyArray<string> =>
  want === undefined ? [] : [...have].filter((one) => !want.has(one)).map((one) => `${object} del ${one}`)

/**
 * The commands that add what is missing. systemd-networkd removes all foreign routes and rules, except those marked
 * `protocol kernel`.
 */
const having = (command: string, have: Texts, want: Texts | undefined, how: string): ReadonlyArray<string> =>
  [...(want ?? [])].filter((one) => !have.has(one)).map((one) => `${command} ${one} ${how}`)

interface DeviceChanges {
  readonly ip: ReadonlyArray<string>
  readonly bridge: ReadonlyArray<string>
  /** The commands that remove what VXLAN has learnt. */
  readonly forget: ReadonlyArray<string>
}

const none: DeviceChanges = { ip: [], bridge: [], forget: [] }

function deviceChanges(name: string, found: Device | undefined, want: WantedDevice | "gone"): DeviceChanges {
  if (want === "gone") return { ...none, ip: found ? [`link del ${name}`] : [] }
  const isOther = found !== undefined && want.type !== undefined && found.type !== want.type
  const have = isOther ? undefined : found
  // A device without a type belongs to the engine, which has not created it yet or has removed it.
  if (have === undefined && want.type === undefined) return none
  const ip = isOther ? [`link del ${name}`] : []
  // The kernel must not choose IPv6 addresses, because all addresses have to be known.
  if (have === undefined) ip.push(`link add ${name} type ${want.type}`, `link set ${name} addrgenmode none`)
  const settings = [
    want.mac !== undefined && have?.mac !== want.mac && `address ${want.mac}`,
    want.mtu !== undefined && have?.mtu !== want.mtu && `mtu ${want.mtu}`,
    want.master !== undefined && have?.master !== want.master && `master ${want.master}`,
    !have?.isUp && "up",
  ].filter((one) => one !== false)
  if (settings.length > 0) ip.push(`link set ${name} ${settings.join(" ")}`)
  ip.push(...addressChanges(name, have?.addresses ?? new Set(), want.addresses))
  const learnt = (want.outdated ?? []).filter((mac) => have?.learnt.has(mac))
  return {
    ip,
    bridge: peerChanges(name, have?.peers ?? new Set(), want.peers),
    forget: learnt.flatMap((mac) => [`fdb del ${mac} dev ${name}`, `fdb del ${mac} dev ${name} master`]),
  }
}

/**
 * The commands that change an interface's addresses. Removing the first address of a subnet may remove the others too,
 * so they are removed in reverse order, and those that stay are added again.
 */
function addressChanges(
  device: string,
  have: ReadonlySet<string>,
  want: ReadonlySet<string> | undefined,
): ReadonlyArray<string> {
  if (want === undefined) return []
  const unwanted = [...have].filter((one) => !want.has(one))
  const missing = unwanted.length > 0 ? [...want] : [...want].filter((one) => !have.has(one))
  const how = (address: string): string =>
    address === unnumbered ? " scope link" : address.includes(":") ? " nodad" : ""
  return [
    ...unwanted.reverse().map((one) => `address del ${one} dev ${device}`),
    ...missing.map((one) => `address replace ${one} dev ${device}${how(one)}`),
  ]
}

const peerChanges = (
  device: string,
  have: ReadonlySet<string>,
  want: ReadonlySet<string> | undefined,
): ReadonlyArray<string> =>
  want === undefined
    ? []
    : [
        ...[...want].filter((one) => !have.has(one)).map((one) => `fdb append ${unknownMac} dev ${device} dst ${one}`),
        ...[...have].filter((one) => !want.has(one)).map((one) => `fdb del ${unknownMac} dev ${device} dst ${one}`),
      ]
