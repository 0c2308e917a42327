import { hasKeepLabel } from "../../../core/model/data/kept-volumes.ts"
import type { Service } from "../../../core/model/service.ts"
import { stackNameOf } from "../../../core/model/stack.ts"
import type { Task } from "../../../core/model/task.ts"
import type { Reader } from "../../../core/store/reader.ts"
import { slotKey } from "../../../core/store/tables.ts"
import { isDesiredRunning } from "../../tasks.ts"
import { updateSettingsOf } from "./config.ts"
import { isUnderWay } from "./status.ts"

/** The most second chances for each slot. Without a limit, two broken services would excuse each other for ever. */
export const secondChances_max = 3

/**
 * Returns the restart of a crashed task, by which its update is judged instead, if another service of the project is in
 * a stop-first update. An app may exit because the same release is replacing its database, and under docker compose its
 * next start would succeed.
 */
export function secondChance(reader: Reader, crashed: Task): Task | undefined {
  const service = reader.get("services", crashed.ServiceID)
  const hasExited = crashed.Status.State === "failed" && crashed.Status.Failure === undefined
  if (!service || !hasKeepLabel(service.Spec.Labels) || !hasExited) return undefined

  const stack = reader.find("services", "stack", stackNameOf(service.Spec) ?? "")
  if (!stack.some((other) => other.ID !== service.ID && isInterrupted(other))) return undefined

  return successorOf(reader, crashed)
}

/** The task of the same version that takes this one's place. */
export const successorOf = (reader: Reader, old: Task): Task | undefined =>
  reader
    .find("tasks", "slot", slotKey(old))
    .find((task) => task.ID !== old.ID && isDesiredRunning(task) && task.SpecVersion.Index === old.SpecVersion.Index)

const isInterrupted = (service: Service): boolean =>
  isUnderWay(service) && !service.Hold && !updateSettingsOf(service).startFirst
