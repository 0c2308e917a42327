// As `nodes/manager/controlapi/planning.ts` has them, which is loaded later. Only commands send these requests.

import type * as Planning from "../../nodes/manager/controlapi/planning.ts"
import { later } from "./later.ts"

export const explain: typeof Planning.explain = (...args) => later().planning.explain(...args)
export const plan: typeof Planning.plan = (...args) => later().planning.plan(...args)
export const rebalance: typeof Planning.rebalance = (...args) => later().planning.rebalance(...args)
export const showCapacity: typeof Planning.showCapacity = (...args) => later().planning.showCapacity(...args)
