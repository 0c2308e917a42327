// As `sim/actions/requested.ts` has it, which is loaded later. Only commands ask for actions.

import type * as Actions from "../../sim/actions/requested.ts"
import { later } from "./later.ts"

export const planRequested: typeof Actions.planRequested = (...args) => later().actions.planRequested(...args)
export const planFailure: typeof Actions.planFailure = (...args) => later().actions.planFailure(...args)
