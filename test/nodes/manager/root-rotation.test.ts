import { describe, expect, it } from "vitest"
import type { Cluster } from "../../../core/model/cluster.ts"
import type { NodeState } from "../../../core/model/node.ts"
import { finishRootRotation } from "../../../nodes/manager/root-rotation.ts"
import { node, World } from "./controlapi/world.ts"

const root = (name: string) => ({ CACert: name, CAKey: `key of ${name}`, Digest: name, Subject: name, PublicKey: name })
const tokens = (name: string) => ({ Worker: `worker of ${name}`, Manager: `manager of ${name}` })

const rotating = {
  RootCA: root("old"),
  JoinTokens: tokens("old"),
  RootRotation: { Root: { ...root("new"), CrossSigned: "by old" }, JoinTokens: tokens("new") },
  RootRotationInProgress: true,
}

/** The cluster after a cycle. The manager has a certificate of the new root, and the worker one of `issuer`. */
function clusterWith(issuer: string | undefined, State: NodeState): Cluster | undefined {
  const world = new World()
  function add(id: string, key: string | undefined, State: NodeState): void {
    const TLSInfo = key && { TrustRoot: "", CertIssuerSubject: key, CertIssuerPublicKey: key }
    const Description = { ...node(id, "worker").Description, ...(TLSInfo && { TLSInfo }) }
    world.addNode(id, id === "m1" ? "manager" : "worker", { Description, Status: { State } })
  }
  add("m1", "new", "ready")
  add("w1", issuer, State)

  world.change((tx) => {
    for (const cluster of [...tx.all("clusters")]) tx.update("clusters", { ...cluster, ...rotating })
    finishRootRotation(tx)
  })
  return world.store.get("clusters", "cluster")
}

describe("a rotation of the root certificate", () => {
  it.each([
    ["has a certificate of the old root", "old", "ready"],
    ["is down with such a certificate", "old", "down"],
    ["has reported no certificate", undefined, "unknown"],
  ] as const)("waits for a node that %s", (_, issuer, state) => {
    expect(clusterWith(issuer, state)).toMatchObject(rotating)
  })

  it.each(["ready", "down"] as const)(
    "ends with the new root and tokens once all nodes have renewed, if one is %s",
    (state) => {
      const cluster = clusterWith("new", state)
      expect(cluster).toMatchObject({ JoinTokens: tokens("new"), RootRotationInProgress: false })
      expect([cluster?.RootCA, cluster?.RootRotation]).toEqual([root("new"), undefined])
    },
  )
})
