import type { Device, HostState, WantedHost } from "./state.ts"

const newDevice: Device = {
  type: "",
  isUp: true,
  mtu: 0,
  mac: "",
  master: "",
  addresses: new Set(),
  peers: new Set(),
  learnt: new Map(),
}

/**
 * The state of a host once `changesTo(have, want)` has succeeded. Changes of nftables tables and of the firewall are
 * not predicted, and have to be read.
 */
export function expectedState(have: HostState, want: WantedHost): HostState {
  const devices = new Map(have.devices)
  for (const [name, wanted] of want.devices) {
    if (wanted === "gone") {
      devices.delete(name)
      continue
    }
    const { outdated = [], ...settings } = wanted
    const found = devices.get(name)
    const device = wanted.type === undefined || wanted.type === found?.type ? found : newDevice
    if (device === undefined) continue

    const learnt = new Map(device.learnt)
    for (const mac of outdated) learnt.delete(mac)
    devices.set(name, { ...device, ...settings, isUp: true, learnt })
  }

  const { rules = have.rules, routes = have.routes, neighbours = have.neighbours, settings = [] } = want
  return {
    ...have,
    isExpected: true,
    devices,
    rules,
    routes,
    neighbours,
    settings: new Map([...have.settings, ...settings]),
  }
}
