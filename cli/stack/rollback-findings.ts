import * as api from "../../client/api/index.ts"
import type { Engine } from "../../client/engine-client.ts"
import { stackFilter } from "../../client/release/namespace.ts"
import { volumesIfKnown } from "../../client/volumes.ts"
import { filesLabel } from "../../core/model/data/project-files.ts"
import { descope } from "../../core/model/stack.ts"
import type { Deployed } from "../../nodes/protocol/release.ts"
import { type DataFinding, takesData } from "../../scheduler/data/finding.ts"
import { dataFindings } from "../../scheduler/data/findings.ts"
import { describeTaken } from "../../scheduler/data/taken-data.ts"
import { mountPath } from "./plan/changes.ts"

export interface DataWarnings {
  readonly warnings: ReadonlyArray<string>
  /** Whether a service would find other data than it has now, so that the user has to agree. */
  readonly needConsent: boolean
}

/**
 * Returns a rollback's warnings about data. Unlike a deploy, a rollback changes mounts without anyone having edited a
 * file, so it needs consent for any data that it takes from a service.
 */
export async function rollbackWarnings(engine: Engine, stack: string, plan: Deployed): Promise<DataWarnings> {
  const findings = plan.Findings ?? (await findForOlderLeader(engine, stack, plan))
  const taken = findings.filter(takesData).map((finding) => describeTaken(finding, descope(stack, finding.Service)))
  // The managers warn of second writers themselves.
  const apart = findings.flatMap((finding) => (finding.Kind === "apart" ? finding.Message : []))
  return { warnings: [...taken, ...apart], needConsent: taken.length > 0 }
}

async function findForOlderLeader(engine: Engine, stack: string, plan: Deployed): Promise<ReadonlyArray<DataFinding>> {
  if (plan.Restored === undefined) return changedMounts(plan)
  const services = await api.listServices(engine, { filters: [stackFilter(stack)] })
  const staying = services
    .map(({ Spec }) => Spec)
    .filter(({ Name }) => plan.Restored?.some((spec) => spec.Name === Name))
  const { Volumes: volumes = [], Unrecorded: unrecorded = [] } = (await volumesIfKnown({ engine }, stack)) ?? {}
  return dataFindings(plan.Restored, staying, { volumes, unrecorded, nodes: await api.listNodes(engine) })
}

/**
 * The findings for a leader of Drydock 0.5.0. It does not show the specs that it would restore, so any change of a
 * mount counts, except new files.
 */
const changedMounts = ({ Steps }: Deployed): ReadonlyArray<DataFinding> =>
  Steps.flatMap(({ Name, Changes = [] }) => {
    const targets = Changes.flatMap(({ path }) => (!path.endsWith(filesLabel) && mountPath.exec(path)?.[1]) || [])
    return [...new Set(targets)].map((Target) => ({ Kind: "loses", Service: Name, Target, Stake: "possible data" }))
  })
