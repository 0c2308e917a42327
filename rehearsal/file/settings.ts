import type { Millis } from "../../core/instant.ts"
import type { ImageBehaviour } from "../../sim/docker/engine/images/image-behaviour.ts"
import type { Action } from "../action.ts"
import type { RehearsedNode } from "../shape.ts"
import type { AskedTarget } from "../stack/target.ts"

/** What an expectation measures: a count of a service's tasks, or a figure of its requests. */
export type Figure = "replicas" | "updated" | "completed" | "errors" | "outage" | "p50" | "p95" | "p99"

export interface Expectation {
  /** The service's name in the stack file. */
  readonly service: string
  readonly figure: Figure
  readonly comparison: "=" | "<" | "<=" | ">" | ">="
  /** A number of replicas, a share of requests from 0 to 1, or milliseconds. */
  readonly value: number
  /** The expectation as the file has it: "vote errors: < 1%". */
  readonly text: string
}

/** A step of a test: something happens, or something is expected. */
export type TestStep =
  | { readonly kind: "step"; readonly step: Action; readonly position: Position }
  | {
      readonly kind: "expect"
      readonly expectations: ReadonlyArray<Expectation>
      /** All expectations must come true within this time. */
      readonly within?: Millis
      /** How long the expectations must hold. If this is set, only that period is measured. */
      readonly during?: Millis
      readonly position: Position
    }

/** A position in the file, counted from 1. */
export interface Position {
  readonly line: number
  readonly column: number
}

export interface RehearsalTest {
  readonly title: string
  readonly steps: ReadonlyArray<TestStep>
}

/** The requests that a service gets, and how fast its tasks answer them. */
export interface ServiceLoad {
  /** The incoming requests per second. */
  readonly rate: number
  /** The median time in which an idle task answers a request. */
  readonly latency_ms: Millis
  /** The requests per second that one task can answer. Unlimited if undefined. */
  readonly capacity?: number
  /** Other rates that apply from these hours of the day on, sorted by hour. */
  readonly hours?: ReadonlyArray<readonly [hour: number, rate: number]>
  /** The clients' timeout. Default: 10 s. */
  readonly timeout_ms?: Millis
}

/** A finding that the user has accepted. */
export interface Acceptance {
  /** The ID of the finding's rule. */
  readonly finding: string
  readonly service: string
  readonly reason: string
  /** The last day on which the acceptance applies, such as 2027-01-31. */
  readonly until?: string
  readonly file: string
  readonly position: Position
}

/**
 * A name in a rehearsal's file that must refer to something of its `kind`. A "dependency" is a service, or something
 * outside the stack. "accepting" is the subject of an acceptance: a service, or the whole stack.
 */
export interface Reference {
  readonly kind: "service" | "accepting" | "dependency" | "node" | "label" | "image" | "secret" | "finding"
  readonly name: string
  readonly position: Position
}

/** A rehearsal as its file describes it. What is left out has its default. */
export interface RehearsalSettings {
  /** The stack's files, relative to the rehearsal's file. Settings inside a stack file do not need it. */
  readonly stack?: string | ReadonlyArray<string>
  readonly nodes?: ReadonlyArray<RehearsedNode>
  /** The swarm on whose copy the stack is rehearsed: a docker context, an address or a snapshot. */
  readonly like?: string
  readonly as?: AskedTarget
  readonly images: ReadonlyArray<ImageBehaviour>
  readonly loads: ReadonlyMap<string, ServiceLoad>
  /** Which services call which. If undefined, it is guessed. */
  readonly calls?: ReadonlyMap<string, ReadonlyArray<string>>
  readonly outside?: ReadonlyArray<string>
  readonly stateless?: ReadonlyArray<string>
  readonly stateful?: ReadonlyArray<string>
  readonly accept?: ReadonlyArray<Acceptance>
  readonly tests: ReadonlyArray<RehearsalTest>
  /** The names that the file uses outside its tests. */
  readonly references: ReadonlyArray<Reference>
}
