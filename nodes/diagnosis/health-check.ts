// What to say about a health check that fails, or that passes although it should not.

import { joined } from "../../core/counted.ts"
import { checkOf } from "../../core/model/container-texts.ts"
import { detail_max } from "../../core/model/history.ts"
import type { Service } from "../../core/model/service.ts"
import { descope, stackNameOf } from "../../core/model/stack.ts"
import type { Task } from "../../core/model/task.ts"
import type { TaskSpec } from "../../core/model/task-spec.ts"
import { shortened } from "../../core/shown-text.ts"
import type { Reader } from "../../core/store/reader.ts"
import { wasReady } from "../../scheduler/condition/readiness.ts"
import { withoutSecrets } from "../agent/failure.ts"
import type { Problem } from "../protocol/problem.ts"
import { callsOf } from "./calls.ts"
import { summarizeCheck } from "./check-summary.ts"

/** The program, host and port of a task's health check. Managers do not know the health check of an image. */
export function healthCheckOf(reader: Reader, spec: TaskSpec): Pick<Problem, "HealthCheck"> {
  const names = [...reader.all("services")].flatMap(({ Spec }) => [
    Spec.Name,
    descope(stackNameOf(Spec) ?? "", Spec.Name),
  ])
  const summary = summarizeCheck(spec.ContainerSpec ?? {}, (name) => names.includes(name))
  return summary === undefined ? {} : { HealthCheck: shortened(withoutSecrets(summary, { spec }), detail_max) }
}

/** What to change after a task has failed its health check. */
export function adviceForHealth(reader: Reader, service: Service, spec: TaskSpec, task: Task | undefined): string {
  const calls = callsOf(reader, service, spec).filter(({ isOfHealthCheck }) => isOfHealthCheck)
  if (calls.length > 0) {
    const others = joined([...new Set(calls.map(({ service }) => service.Spec.Name))], "and")
    return `its health check also needs ${others}, so make healthcheck.test ask only its own container`
  }
  // Docker's swarm reports no `Failure`, and does not say whether a task had been healthy.
  if (task?.Status.Failure && wasReady(task))
    return "find why its health check no longer passed. If the program is only busy at times, raise healthcheck.timeout"
  return "make healthcheck.test pass. If the program starts slowly, raise healthcheck.start_period"
}

/** Matches a last command that always succeeds, and that runs even if the one before it has failed. */
const endsWell = /(^|\|\||;)\s*((\/usr)?(\/bin\/)?true|:|exit 0|echo\b[^;&|<>]*);?$/

/** Matches what can end a script before its last command. */
const endsEarly = /\bexit\b(?! 0)|\b(set|sh) -\w*e|\b(kill|exec)\b/

/** Whether a health check's command exits with 0, whatever its service does. */
export const cannotFail = (command: string): boolean =>
  endsWell.test(command.replace(/(["']).*?\1/g, "text")) && !endsEarly.test(command)

/** Matches what makes a check with curl depend on the response: its option --fail, or a pipe or test of its output. */
const readsResponse =
  /\s(?:-[a-zA-Z]*f[a-zA-Z]*|--fail[\w-]*|-[a-zA-Z]*K|--config)(?=\s|$)|(?<!\|)\|(?!\|)|\$\(|`|\bgrep\b/

/** Why a task's health check passes although the task answers with errors, if its command shows that. */
export function weaknessOf({ ContainerSpec = {} }: TaskSpec): string | undefined {
  const command = checkOf(ContainerSpec)
  if (command === "") return undefined
  if (cannotFail(command)) return "its health check cannot fail, because its last command always succeeds"
  const ignoresStatus = /(?:^|[\s/])curl\s/.test(command) && !readsResponse.test(command)
  return ignoresStatus ? "its health check passes for any HTTP status, because its curl lacks -f" : undefined
}
