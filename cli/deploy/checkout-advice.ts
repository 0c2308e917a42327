// The rows of the plan that say how the services' files relate to the checkout.

import type { BuiltDeployment } from "../../client/deploy/deployment.ts"
import { mayBeWritten } from "../../client/deploy/mounts.ts"
import { pathFlag } from "../../client/deploy/path-error.ts"
import { type Checkout, describeCheckout, inPlaceLabel, isSameCheckout } from "../../core/model/in-place.ts"
import { usesOf } from "../../core/model/mounts.ts"
import { type Row, rowFor } from "../stack/plan/rows.ts"
import type { News } from "./news.ts"

export function checkoutRows(built: BuiltDeployment, news: News): ReadonlyArray<Row> {
  const { checkout } = built.loaded
  return checkout ? inPlaceRows(built, checkout, news) : [...backupRows(built, news), ...ignoredEnvRows(built)]
}

function inPlaceRows({ loaded, formerCheckout }: BuiltDeployment, checkout: Checkout, news: News): ReadonlyArray<Row> {
  const added = news.among((spec) => usesOf(spec).flatMap(({ hostPath }) => hostPath ?? []))
  const isSwitch = !isSameCheckout(checkout, formerCheckout)
  const names = loaded.binds.flatMap(
    ({ source, inPlaceAs }) => ((isSwitch || added.includes(source)) && inPlaceAs) || [],
  )
  const pinned = news.where(({ Labels }) => Labels?.[inPlaceLabel])
  return [
    // Every plan has this row: a user who has edited a file would otherwise read only "no changes".
    ["in place", `${describeCheckout(checkout)}. After you edit a mounted file, run 'drydock compose restart'`],
    ...rowFor("files", names, "mounted from this folder. Rollbacks and drains leave these files alone"),
    ...rowFor("node", pinned, `runs only on ${checkout.Hostname}, and waits while that node is down or drained`),
  ]
}

function backupRows({ paths }: BuiltDeployment, { isComplete }: News): ReadonlyArray<Row> {
  const written = paths.filter((path) => (isComplete || !path.earlier) && mayBeWritten(path, paths))
  const names = written.map(({ name }) => name)
  if (names.length === 0) return []
  return [
    ...rowFor("backup", names, "backups of this checkout will not contain what services write there"),
    ["", "fetch those files with 'drydock compose cp', or run 'drydock deploy --in-place' on a node"],
  ]
}

/**
 * Names the `.env` files that are not shipped. The cluster knows nothing of such a file, so any deploy may be the first
 * after it was created or edited.
 */
const ignoredEnvRows = ({ paths, contents }: BuiltDeployment): ReadonlyArray<Row> =>
  paths.flatMap(({ name, treatment, withIgnored }) => {
    const leftOut = treatment === "ship" && !withIgnored ? (contents.get(name)?.leftOut ?? []) : []
    const files = leftOut.filter((inner) => /(^|\/)\.env(\.[^/]+)?$/.test(inner)).map((inner) => `${name}/${inner}`)
    return rowFor(
      "files",
      files,
      `not shipped, because git ignores it. If a service reads it, mount the file itself, or pass ${pathFlag(name, "all")}`,
    )
  })
