import * as Result from "effect/Result"
import type { Answer } from "../../core/errors.ts"
import { readAs } from "../../core/go/json/types.ts"
import { unknownMembers } from "../../core/go/json/walk.ts"
import type { Node } from "../../core/model/node.ts"
import { type Service, ServiceSpec } from "../../core/model/service.ts"
import { isUp } from "../../machine/engine/container.ts"
import type { AnswerTo } from "../../nodes/manager/controlapi/answers.ts"
import type { ControlRequest } from "../../nodes/manager/controlapi/request.ts"
import type { StatusEvent } from "../../nodes/protocol/status.ts"
import { checkOptionNames, copy, shown } from "./arguments.ts"
import { Cluster, type RequestOptions } from "./cluster.ts"
import type { ClusterOptions, HostName, TaskView } from "./cluster-view.ts"
import { containerOf } from "./convergence/tasks.ts"
import type { Input, InputCallbacks } from "./input.ts"
import { type DeployOptions, deployStack, removeStack, type StackFile } from "./stack.ts"

/** An API level that has every field of the model. */
const everyField = "99"

/**
 * A simulated cluster for tests, which `drydock/sim` exports as `Cluster`. It copies every object that it takes or
 * returns, so changing one never changes the managers' state. Only `world` gives access to the originals.
 */
export class TestCluster extends Cluster {
  constructor(options: ClusterOptions) {
    super(copy(options))
  }

  /**
   * Deploys a compose file as `docker stack deploy --detach` does. Give a path or the text itself. Returns the warnings
   * that Docker prints, such as "Ignoring unsupported options: restart".
   */
  deploy(file: StackFile, stack: string, options: DeployOptions = {}): ReadonlyArray<string> {
    if (typeof file !== "object") throw new TypeError("deploy takes { path } or { text }, not a string")
    checkOptionNames("deploy's file", file, ["path", "text", "dir"])
    checkOptionNames("deploy", options, ["env", "readFile"])
    return deployStack(file, stackName(stack), (request) => this.request(request), options)
  }

  removeStack(stack: string): void {
    removeStack(stackName(stack), (request) => this.request(request))
  }

  override apply(input: Input, { answer, ...callbacks }: InputCallbacks = {}): boolean {
    const copying = answer && { answer: (given: Answer<unknown>) => answer(Result.map(given, copy)) }
    return super.apply(copy(input), { ...callbacks, ...copying })
  }

  override ask<R extends ControlRequest>(request: R, options: RequestOptions = {}): Answer<AnswerTo<R>> {
    if (request.op === "service.create" || request.op === "service.update") {
      // The Engine API reads a body before a manager sees it. Requests here skip that step.
      const [unknown] = unknownMembers(request.spec, ServiceSpec)
      if (unknown !== undefined) throw new TypeError(`a service's spec has no field ${unknown}`)
      const read = readAs(ServiceSpec, request.spec, everyField)
      if (Result.isFailure(read)) return Result.fail(read.failure)
    }
    return super.ask(request, options)
  }

  override get events(): ReadonlyArray<StatusEvent> {
    return copy(super.events)
  }

  override nodes(at?: string): ReadonlyArray<Node> {
    return copy(super.nodes(at))
  }

  override node(name: HostName): Node {
    return copy(super.node(name))
  }

  override services(at?: string): ReadonlyArray<Service> {
    return copy(super.services(at))
  }

  override service(name: string): Service {
    return copy(super.service(name))
  }

  override tasks(service?: string): ReadonlyArray<TaskView> {
    return copy(super.tasks(service))
  }

  /** The tasks of a service (all, if none is named) that are meant to run, and whose container really does. */
  override running(service?: string): ReadonlyArray<TaskView> {
    return super.running(service).filter((task) => {
      const container = containerOf(this.host(task.NodeID), task)
      return container !== undefined && isUp(container.State)
    })
  }
}

function stackName(stack: string): string {
  if (typeof stack === "string" && stack !== "") return stack
  throw new TypeError(`expected the name of a stack, not ${shown(stack)}`)
}
