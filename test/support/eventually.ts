import { eventually, hang_ms } from "../../testbed/eventually.ts"

export { eventually, hang_ms }

/** Polls until the condition holds. */
export const until = async (condition: () => boolean | Promise<boolean>): Promise<void> => {
  await eventually(String(condition), condition)
}
