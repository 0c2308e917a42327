import type { BuiltDeployment } from "../../client/deploy/deployment.ts"
import { writeCosts } from "../../scheduler/volumes/project-files/write-costs.ts"
import type { Row } from "../stack/plan/rows.ts"

/**
 * The rows about the consequences of writes to shipped paths. A path gets written between two deploys, and nothing
 * records who has seen the advice, so each plan repeats it.
 */
export function writeCostRows({ volumes, specs, deployed }: BuiltDeployment): ReadonlyArray<Row> {
  const unchanged = deployed.filter(({ Name }) => !specs.services.some((spec) => spec.Name === Name))
  return volumes.flatMap((volume) =>
    writeCosts(volume, [...specs.services, ...unchanged]).map((line, at): Row => [at === 0 ? "written" : "", line]),
  )
}
