import * as Effect from "effect/Effect"
import { macOf } from "../../../core/ip.ts"
import { type HostNetworkError, hostCommand } from "./commands.ts"

/** A container's interface on a network, as its engine made it. */
export interface ContainerPlace {
  readonly address: string
  readonly mac: string | undefined
  /** The gateway of the container's default route, if that leads through this network. */
  readonly gateway: string | undefined
  /** The node's address on the network, which should be that gateway. */
  readonly node: string
}

interface Shown {
  readonly ifname?: string
  readonly addr_info?: ReadonlyArray<{ readonly local: string }>
  readonly gateway?: string
}

/**
 * Corrects containers' MAC addresses and default routes. Before API 1.54, the engine ignores the requested MAC address
 * when it connects a network later. And the default route points to the address that this node had when the bridge was
 * created, which may now be another node's.
 */
export const correctInterfaces: (
  pid: number,
  places: ReadonlyArray<ContainerPlace>,
) => Effect.Effect<void, HostNetworkError> = Effect.fnUntraced(function* (pid, places) {
  const misplaced = places.filter(
    ({ address, mac, gateway, node }) => (mac && mac !== macOf(address)) || (gateway && gateway !== node),
  )
  if (misplaced.length === 0) return
  const show = (...words: ReadonlyArray<string>) =>
    Effect.map(hostCommand("ip", ["-j", "-4", ...words], { pid }), (text): ReadonlyArray<Shown> => JSON.parse(text))
  const links = yield* show("address")
  const [route] = yield* show("route", "show", "default")
  const lines = misplaced.flatMap(({ address, mac, gateway, node }) => {
    const device = links.find(({ addr_info = [] }) => addr_info.some(({ local }) => local === address))?.ifname
    if (device === undefined) return []
    return [
      ...(mac === macOf(address) ? [] : [`link set ${device} address ${macOf(address)}`]),
      ...(gateway && gateway !== node && route?.gateway === gateway ? [`route replace default via ${node}`] : []),
    ]
  })
  if (lines.length > 0) yield* hostCommand("ip", ["-force", "-batch", "-"], { input: lines.join("\n"), pid })
})
