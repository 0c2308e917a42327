// As `sim/cluster/convergence/report.ts` has it, which is loaded later.

import type * as Report from "../../sim/cluster/convergence/report.ts"
import { later } from "./later.ts"

export const reportOf: typeof Report.reportOf = (...args) => later().report.reportOf(...args)
