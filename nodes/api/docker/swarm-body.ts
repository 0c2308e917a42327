import { always, bool, listOf, pointer, since, struct, type TypeOf, text, uint32 } from "../../../core/go/json/types.ts"
import { ClusterSpec } from "../../../core/model/cluster.ts"
import { Availability } from "../../../core/model/node.ts"
import type { InitRequest, JoinRequest } from "../../node/requests.ts"

/** The body of POST /swarm/init. */
export const initRequest = struct("swarm.InitRequest", {
  ListenAddr: always(text),
  AdvertiseAddr: always(text),
  DataPathAddr: always(text),
  DataPathPort: since("1.40", uint32),
  ForceNewCluster: always(bool),
  Spec: always(ClusterSpec),
  AutoLockManagers: always(bool),
  Availability,
  DefaultAddrPool: pointer(since("1.39", listOf(text))),
  SubnetSize: since("1.39", uint32),
})

/** The body of POST /swarm/join. */
export const joinRequest = struct("swarm.JoinRequest", {
  ListenAddr: always(text),
  AdvertiseAddr: always(text),
  DataPathAddr: always(text),
  RemoteAddrs: always(listOf(text)),
  JoinToken: always(text),
  Availability,
})

/** The body of POST /swarm/unlock. */
export const unlockRequest = struct("swarm.UnlockRequest", { UnlockKey: always(text) })

export const initOf = (asked: TypeOf<typeof initRequest>): InitRequest => ({
  listenAddr: asked.ListenAddr,
  advertiseAddr: asked.AdvertiseAddr,
  dataPathAddr: asked.DataPathAddr,
  dataPathPort: asked.DataPathPort ?? 0,
  forceNewCluster: asked.ForceNewCluster,
  spec: asked.AutoLockManagers ? { ...asked.Spec, EncryptionConfig: { AutoLockManagers: true } } : asked.Spec,
  availability: asked.Availability ?? "active",
  ...(asked.DefaultAddrPool && { defaultAddrPool: asked.DefaultAddrPool }),
  subnetSize: asked.SubnetSize ?? 0,
})

export const joinOf = (asked: TypeOf<typeof joinRequest>): JoinRequest => ({
  listenAddr: asked.ListenAddr,
  advertiseAddr: asked.AdvertiseAddr,
  dataPathAddr: asked.DataPathAddr,
  remoteAddrs: asked.RemoteAddrs,
  token: asked.JoinToken,
  availability: asked.Availability ?? "active",
})
