// A check is a service that the user provides to test whether a stack works.

import * as Result from "effect/Result"
import { parseDuration } from "../go/duration.ts"
import { type Millis, minutes, nanosToMillis } from "../instant.ts"
import type { Labels } from "./common.ts"
import type { ServiceSpec } from "./service.ts"
import type { TaskSpec } from "./task-spec.ts"

/** The service label that makes a service a check: "true" or "false". */
export const checkLabel = "drydock.check"

/** The user's label for the time in which the check has to pass, such as "15m". */
export const checkTimeoutLabel = "drydock.check.timeout"

/** The label with a check's kind. A deploy puts it on the check's containers, so that their node can read it. */
export const checkKindLabel = "drydock.check.kind"

/** The label with a script check's `failure_action`, which is needed because a job may have no update config. */
export const checkActionLabel = "drydock.check.failure-action"

/**
 * The kinds of checks. A script is a job that passes with exit code 0. A watching check passes when it is healthy, and
 * keeps running.
 */
export type CheckKind = "script" | "watching"

/**
 * The result of a watching check's health check. Its node reports one only when the check begins to pass, to fail, or
 * to have a `Gap`.
 */
export interface CheckResult {
  /** The number of this result. A task's results count from 1. */
  readonly Number: number
  readonly IsFailing: boolean
  /** Why the check fails, in one line without secrets: the error in its output, or else its exit code. */
  readonly Reason?: string
  /** The last lines of the run that made it fail, without secrets. */
  readonly Output?: ReadonlyArray<string>
  /** When the last good run ended, by the node's clock. Set only while the check fails. */
  readonly PassedAt?: string
  /** What a simulated engine lacks to run the check. Such a check does not fail. */
  readonly Gap?: string
}

/** How often a watching check has failed lately, although it counts as passing. */
export interface FailureRate {
  readonly Failed: number
  readonly Runs: number
  /** Why the last failed run failed. */
  readonly Reason: string
  /** The end of the last good run before the failures began. */
  readonly Since: string
}

/** A node's report that a check has begun or ceased to fail often, or that its rate of failures has changed much. */
export interface CheckTrend {
  /** The number of this report. A task's reports count from 1. */
  readonly Number: number
  /** How often the check fails. Absent once it is steady again. */
  readonly Rate?: FailureRate
}

export const checkLines_max = 5

export const asksForCheck = (labels: Labels | undefined): boolean => labels?.[checkLabel] === "true"

export function checkKindOfTask(spec: TaskSpec | undefined): CheckKind | undefined {
  const kind = spec?.ContainerSpec?.Labels?.[checkKindLabel]
  return kind === "script" || kind === "watching" ? kind : undefined
}

/**
 * The kind of a check, or undefined for another service. The user's label alone does not count: Docker's client
 * deploys such a service as an ordinary one.
 */
export const checkKindOf = (spec: ServiceSpec): CheckKind | undefined =>
  asksForCheck(spec.Labels) ? checkKindOfTask(spec.TaskTemplate) : undefined

export const isCheck = (spec: ServiceSpec): boolean => checkKindOf(spec) !== undefined

/** Parses a check's timeout. Returns undefined unless it is a positive duration. */
export function parseCheckTimeout(text: string): Millis | undefined {
  const nanos = Result.getOrElse(parseDuration(text), () => 0n)
  return nanos > 0n ? nanosToMillis(Number(nanos)) : undefined
}

export const checkTimeoutOf = ({ Labels }: ServiceSpec): Millis =>
  parseCheckTimeout(Labels?.[checkTimeoutLabel] ?? "") ?? minutes(5)

/** The message of a script's task that was completed without a container. */
export const notRunMessage = "not run"

/** What the simulation lacks to judge a check, from the reason of its verdict. Such a check may well have run. */
export function gapInReason(reason: string | undefined): string | undefined {
  const prefix = `${notRunMessage}: `
  return reason?.startsWith(prefix) ? reason.slice(prefix.length) : undefined
}

export const dependsOnCheckError = (service: string, check: string): string =>
  `service ${service} cannot depend on ${check}, which is a check and starts after all other services`
