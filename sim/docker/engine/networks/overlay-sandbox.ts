import { contains, parseAddress, parseCidr } from "../../../../core/ip.ts"
import type { NetworkView } from "../../../../nodes/network/view.ts"
import type { SimulatedContainer } from "../containers/container.ts"
import { outside } from "./local-sandbox.ts"
import type { EndpointAddress } from "./networks.ts"
import { overlaysOf } from "./overlay-attachments.ts"
import type { NetworkSandbox } from "./sandbox.ts"

export interface OverlayAccess {
  /** The container as it is now: it can be connected and disconnected while it runs. */
  readonly container: () => SimulatedContainer
  readonly view: () => NetworkView | undefined
  readonly taskSandbox: (container: SimulatedContainer) => NetworkSandbox
}

const cidrOf = ({ IPAddress, IPPrefixLen }: EndpointAddress): string => `${IPAddress}/${IPPrefixLen}`

/** Adds overlay networks to a standalone container's local ones. On those it sees what a task sees. */
export function withOverlays(local: NetworkSandbox, { container, view, taskSandbox }: OverlayAccess): NetworkSandbox {
  function overlay(): NetworkSandbox | undefined {
    const now = container()
    const networks = overlaysOf(now).flatMap((own) => {
      const spec = view()?.network(own.NetworkID)?.Spec
      return spec ? [{ id: own.NetworkID, name: own.Network, spec, aliases: [], addresses: [cidrOf(own)] }] : []
    })
    return networks.length > 0 ? taskSandbox({ ...now, Request: { ...now.Request, networks } }) : undefined
  }

  function leadsToOverlay(text: string): boolean {
    const address = parseAddress(text)
    const overlays = overlaysOf(container())
    const hasLocalWayOut = container().State.Addresses?.some(({ Gateway }) => Gateway !== "")
    const isIn = (own: EndpointAddress): boolean => {
      const subnet = parseCidr(cidrOf(own))
      return address !== undefined && subnet !== undefined && contains(subnet, address)
    }
    if (overlays.some(isIn)) return true
    return !hasLocalWayOut && !text.startsWith("127.") && !container().State.Addresses?.some(isIn)
  }

  return {
    interfaces: local.interfaces,
    resolve(name) {
      const found = overlay()?.resolve(name)
      // A container on a local network may have a name that looks like a domain.
      return found && found[0] !== outside ? found : (local.resolve(name) ?? found)
    },
    connect: (address, port) => ((leadsToOverlay(address) && overlay()) || local).connect(address, port),
  }
}
