// What to say about a health check that fails, or that passes although it should not.

import { joined } from "../../core/counted.ts"
import { checkOf } from "../../core/model/container-texts.ts"
import { detail_max } from "../../core/model/history.ts"
import type { Service } from "../../core/model/service.ts"
import type { Task } from "../../core/model/task.ts"
import type { TaskSpec } from "../../core/model/task-spec.ts"
import { shortened } from "../../core/shown-text.ts"
import type { Reader } from "../../core/store/reader.ts"
import { wasReady } from "../../scheduler/condition/readiness.ts"
import { withoutSecrets } from "../agent/failure.ts"
import type { Problem } from "../protocol/problem.ts"
import { callsOf } from "./calls.ts"
import { secretsIn } from "./log-lines.ts"
import { redactedSpec } from "./redacted-specs.ts"

/** The command of a task's health check, on one line and without passwords. Managers do not know that of an image. */
export function healthCheckOf(reader: Reader, spec: TaskSpec): Pick<Problem, "HealthCheck"> {
  const { ContainerSpec = {} } = redactedSpec({ Name: "", TaskTemplate: spec }).TaskTemplate
  const command = withoutSecrets(checkOf(ContainerSpec), secretsIn(reader, spec)).replace(/\s+/g, " ").trim()
  return command === "" ? {} : { HealthCheck: shortened(command, detail_max) }
}

/** What to change after a task has failed its health check. */
export function adviceForHealth(reader: Reader, service: Service, spec: TaskSpec, task: Task | undefined): string {
  const calls = callsOf(reader, service, spec).filter(({ isOfHealthCheck }) => isOfHealthCheck)
  if (calls.length > 0) {
    const others = joined([...new Set(calls.map(({ service }) => service.Spec.Name))], "and")
    return `its health check also needs ${others}, and a restart cannot fix another service. Make healthcheck.test ask only its own container`
  }
  // Docker's swarm reports no `Failure`, and does not say whether a task had been healthy.
  if (task?.Status.Failure && wasReady(task))
    return "find why its health check no longer passed. If the program is only busy at times, raise healthcheck.timeout or healthcheck.retries"
  return "make healthcheck.test pass. If the program starts slowly, raise healthcheck.start_period"
}

/** Matches a last command that always succeeds, and that runs even if the one before it has failed. */
const endsWell = /(^|\|\||;)\s*((\/usr)?(\/bin\/)?true|:|exit 0|echo\b[^;&|<>]*);?$/

/** Matches what can end a script before its last command. */
const endsEarly = /\bexit\b(?! 0)|\b(set|sh) -\w*e|\b(kill|exec)\b/

/** Whether a health check's command exits with 0, whatever its service does. */
export const cannotFail = (command: string): boolean =>
  endsWell.test(command.replace(/(["']).*?\1/g, "text")) && !endsEarly.test(command)
