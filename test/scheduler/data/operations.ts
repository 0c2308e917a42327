// Each operation runs the code that decides it, and says in a word what has come of it.

import { mountsOf, namedVolumesOf } from "../../../core/model/mounts.ts"
import type { ServiceSpec } from "../../../core/model/service.ts"
import { Random } from "../../../core/random.ts"
import { complete, each } from "../../../core/work.ts"
import { stillAtStake, worthAsking } from "../../../scheduler/data/empty-volumes.ts"
import { takesData } from "../../../scheduler/data/finding.ts"
import { dataFactsOf } from "../../../scheduler/data/known-data.ts"
import { mayBeLeft } from "../../../scheduler/data/moves.ts"
import { homeElsewhere, missedData } from "../../../scheduler/data/outside.ts"
import { overlapError } from "../../../scheduler/data/sharing.ts"
import { coveredData, lossWarnings, mayCoverData, takenData } from "../../../scheduler/data/taken-data.ts"
import { planOf } from "../../../scheduler/plan/plan.ts"
import { rebalancing } from "../../../scheduler/rebalance.ts"
import { answerOrders } from "../../../scheduler/volumes/planned.ts"
import { showVolume } from "../../../scheduler/volumes/view.ts"
import { commandsOf, problemsOf } from "../../nodes/diagnosis/diagnosed.ts"
import { declaringImage, type Site, type Variant } from "./site.ts"

const isDb = ({ Service }: { readonly Service: string }): boolean => Service === "shop_db"

const volumesOf = ({ store }: Site) => [...store.all("volumes")].map((record) => showVolume(store, record))

function orderOfUpdate(site: Site, variant: Variant) {
  const since = site.opened().elapsed
  const { ID } = site.release(variant).named("db")
  const [started = Number.NaN] = site.times(ID, "running", since)
  const [stopped = Number.NaN] = site.times(ID, "shutdown", since)
  if (started < stopped) return "starts first"
  return stopped < started ? "stops first" : "hangs"
}

/** Where "db" runs once node1 is drained. Every copy of a volume succeeds. */
function nodesAfterDrain(site: Site): ReadonlyArray<string | undefined> {
  site.availability("node1", "drain")
  for (let round = 0; round < 10; round++)
    site.after(3).commit((tx) => {
      for (const { ID } of tx.find("volumes", "state", "moving")) answerOrders(tx, ID)
    })
  return site.runningOf("db").map(({ NodeID }) => NodeID)
}

export const operations = {
  /** `drydock deploy` of a file without the mount. Its client knows the images' volumes, and the node answers. */
  deploy(site: Site) {
    const { store } = site.opened()
    const declared = (spec: ServiceSpec): boolean => spec.TaskTemplate.ContainerSpec?.Image === declaringImage
    const facts = { ...complete(dataFactsOf(store, "shop")), declares: { before: declared, after: declared } }
    const taken = takenData(site.wanted().Services, site.wanted({ mount: "dropped" }).Services, facts)
    const empty = site.hasData ? [] : worthAsking(taken, facts.volumes)
    return stillAtStake(taken, empty).some((finding) => takesData(finding) && finding.Stake === "data")
      ? "asks"
      : "goes on"
  },

  /** `drydock deploy` of a file that has the mount at another path, while the image declares the old one. */
  remount(site: Site) {
    const facts = complete(dataFactsOf(site.opened().store, "shop"))
    const { Spec } = site.named("db")
    const Mounts = mountsOf(Spec).map((mount) => (mount.Target === "/data" ? { ...mount, Target: "/other" } : mount))
    const moved = { ...Spec, TaskTemplate: { ContainerSpec: { Mounts } } }
    const asks = mayCoverData(Spec, moved, false, facts) && coveredData(Spec, moved, ["/data"], facts).length > 0
    return asks ? "asks" : "goes on"
  },

  /** `compose up` after the service was removed. Its client also asks whether an anonymous volume is empty. */
  upAfterDown(site: Site) {
    const mounted = namedVolumesOf(site.opened().named("db").Spec).flatMap(({ Source }) => Source ?? [])
    const volumes = volumesOf(site.release({ lacksDb: true }))
    const isRefused = (nodeId: string) => missedData({ stack: "shop", nodeId, mounted, paths: [] }, volumes).length > 0
    if (isRefused("node1")) return "refused"
    return isRefused("node2") ? "only at its home" : "runs"
  },

  /** `docker run -v` on a node that lacks the volume, and `volume export`. */
  backup(site: Site) {
    const volumes = volumesOf(site.opened())
    if (volumes.some(({ HostFolder }) => HostFolder === "/srv/data")) return "names the folder"
    return volumes.some(({ Name }) => homeElsewhere(site.store, Name, "node2")) ? "names the home" : "unguarded"
  },

  /** `stack deploy` of a file without the mount. */
  stackDeploy(site: Site) {
    const plan = site.opened().preview({ op: "stack.deploy", stack: site.wanted({ mount: "dropped" }) })
    return lossWarnings(plan).length > 0 ? "warns" : "goes on"
  },

  /** A changed variable. The service has a health check. */
  update: (site: Site) => orderOfUpdate(site, { version: 2 }),

  /** The same with the label drydock.overlap. A stack file keeps its default order. */
  overlap(site: Site) {
    const variant = { version: 2, overlaps: true } as const
    return site.wanted(variant).Services.some((spec) => overlapError(spec, undefined))
      ? "refused"
      : orderOfUpdate(site, variant)
  },

  /** `stack rollback` to a release without the mount. */
  rollback(site: Site) {
    const { Findings = [] } = site
      .release({ mount: "dropped" })
      .opened()
      .preview({ op: "stack.rollback", name: "shop" })
    return Findings.some(takesData) ? "asks" : "goes on"
  },

  /** The leader's own rollback, past a bad release that has added the mount. */
  undo(site: Site) {
    site.release({ mount: "dropped" }).release({ isBroken: true }).release({ isBroken: true, version: 2 }, true)
    const undo = site.releases.find(({ Release }) => Release.Number === 3)?.Release.Outcome?.Undo
    if (undo?.State === "committed") return "goes on"
    return undo?.State === "refused" && undo.Reason.includes("change the volumes") ? "stops" : "fails"
  },

  /** `--prune` removes the service, and a later deploy adds it again. */
  prune(site: Site) {
    const [task] = site.opened().release({ lacksDb: true }).release().runningOf("db")
    if (task === undefined) return "hangs"
    return task.NodeID === "node1" ? "returns to it" : "starts anywhere"
  },

  /** "refuses" is about a script. The plan must agree with the drain that follows it. */
  drain(site: Site) {
    const { store, now } = site.opened()
    const plan = complete(
      planOf(store, now, new Random("plan"), (tx) =>
        each([site.get("node1")], (node) =>
          tx.update("nodes", { ...node, Spec: { ...node.Spec, Availability: "drain" } }),
        ),
      ),
    )
    const promised = plan.Steps.filter((step) => isDb(step) && step.Action === "start").map(({ NodeID }) => NodeID)
    if (promised.join() !== nodesAfterDrain(site).join()) return "breaks its plan"

    const left = plan.LeftBehind?.find(isDb)
    if (left) return mayBeLeft(site.named("db").Spec, 1, left.Volume) ? "names it" : "refuses"
    if (plan.LeftFolders?.some(isDb)) return "names it"
    if (promised.length === 0) return "waits"
    return plan.Moves ? "takes it along" : "moves"
  },

  rebalance(site: Site) {
    const moves = complete(rebalancing(site.opened().store, site.now, 10))
    return moves.some(({ serviceId }) => serviceId === site.named("db").ID) ? "moves" : "stays"
  },

  lostNode(site: Site) {
    site.opened().down("node1")
    return site.after(120).runningOf("db").length > 0 ? "fails over" : "waits"
  },

  /** The rollback that `why` offers after a release that has mounted it in the place of other data, and then crashes. */
  repair(site: Site) {
    site.release({ mount: "swapped" })
    for (const [image, behaviour] of site.behaviours)
      if (!image.startsWith("app:")) site.behaviours.set(image, { ...behaviour, exit: { after: 1_000, code: 1 } })
    const { TaskTemplate, Labels } = site.wanted({ version: 2 }).Services.find(({ Name }) => Name === "shop_db") ?? {}
    site.edit("db", (spec) => ({
      ...spec,
      Labels: { ...Labels },
      TaskTemplate: { ...spec.TaskTemplate, ContainerSpec: { ...TaskTemplate?.ContainerSpec } },
      UpdateConfig: { Parallelism: 1, FailureAction: "pause", Order: "stop-first" },
    }))
    const problems = problemsOf(site.after(20))
    if (commandsOf(problems).some((command) => command.includes("rollback"))) return "offered"
    return problems.some(({ Evidence }) => Evidence.join().includes("it mounts other data"))
      ? "withheld"
      : "unexplained"
  },
} as const

export type Operation = keyof typeof operations

export type Answer<O extends Operation> = ReturnType<(typeof operations)[O]>
