import type { Millis } from "../../../core/instant.ts"
import type { Orchestrator } from "../../cluster/failure-detector.ts"
import type { ImageBehaviour } from "../../machine/engine/image-behaviour.ts"
import type { Action } from "../action.ts"
import type { RehearsedNode } from "../shape.ts"

/** What is asked of a service: a count of replicas, or a figure of its requests. */
export type Figure = "replicas" | "errors" | "outage" | "p50" | "p95" | "p99"

export interface Expectation {
  /** As the stack file names it. */
  readonly service: string
  readonly figure: Figure
  readonly comparison: "=" | "<" | "<=" | ">" | ">="
  /** Replicas; a share of requests from 0 to 1; milliseconds. */
  readonly value: number
  /** As the file has it: "vote errors: < 1%". */
  readonly text: string
}

/** A step of a test: something happens, or something is expected. */
export type TestStep =
  | { readonly kind: "step"; readonly step: Action; readonly position: Position }
  | {
      readonly kind: "expect"
      readonly expectations: ReadonlyArray<Expectation>
      /** All of it must come true within this time. */
      readonly within?: Millis
      /** It must hold for the next so long, of which alone the figures are taken. */
      readonly during?: Millis
      readonly position: Position
    }

/** In the file, from 1. */
export interface Position {
  readonly line: number
  readonly column: number
}

export interface RehearsalTest {
  readonly title: string
  readonly steps: ReadonlyArray<TestStep>
}

/** How a service's image behaves towards requests. */
export interface ServiceLoad {
  /** Requests a second that come in. */
  readonly rate: number
  /** Until a request is answered by a task that has nothing else to do; half of them take longer. */
  readonly latency_ms: Millis
  /** Requests a second that one task can answer; undefined: any number. */
  readonly capacity?: number
}

/** A name that must mean something: of a service, a node, or an image. */
export interface Reference {
  readonly kind: "service" | "node" | "image"
  readonly name: string
  readonly position: Position
}

/** A rehearsal as its file describes it. What is left out is as usual. */
export interface RehearsalSettings {
  /** The stack's file, relative to this one; undefined inside a stack file. */
  readonly stack?: string
  readonly nodes?: ReadonlyArray<RehearsedNode>
  /** The swarm whose copy is used. */
  readonly like?: string
  readonly as?: Orchestrator
  readonly images: ReadonlyArray<ImageBehaviour>
  readonly loads: ReadonlyMap<string, ServiceLoad>
  /** Which services call which; undefined: it is guessed. */
  readonly calls?: ReadonlyMap<string, ReadonlyArray<string>>
  readonly tests: ReadonlyArray<RehearsalTest>
  /** What is named beside the tests. */
  readonly references: ReadonlyArray<Reference>
}
