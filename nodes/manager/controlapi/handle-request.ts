import * as Result from "effect/Result"
import type { Answer } from "../../../core/errors.ts"
import { complete, type Work } from "../../../core/work.ts"
import { endRestore } from "../../../scheduler/data/backups/restore-commit.ts"
import { listHistory } from "../history/list.ts"
import { why } from "../history/why.ts"
import { stackHistory } from "../stacks/history.ts"
import { releaseOrPreview } from "../stacks/preview.ts"
import { admitNode, renewNode } from "./admission.ts"
import type { ControlAnswers } from "./answers.ts"
import type { ControlContext } from "./context.ts"
import { announceImage, findImages, reportImage } from "./images.ts"
import { controlJob } from "./jobs.ts"
import { listVolumes } from "./list-volumes.ts"
import { collectItems, type Listing } from "./listing.ts"
import { createNetwork, inspectNetwork, listNetworks, removeNetwork } from "./networks.ts"
import { inspectNode, leaveGroup, listNodes, removeNode, updateNode } from "./nodes.ts"
import { explain, plan, rebalance, showCapacity } from "./planning.ts"
import { notePull, pullTargets } from "./pulls.ts"
import type { ControlRequest } from "./request.ts"
import { createData, inspectData, listData, removeData, updateData } from "./secrets-and-configs.ts"
import {
  createService,
  inspectService,
  listServices,
  removeService,
  restoreService,
  updateService,
} from "./services.ts"
import { inspectSwarm, swarmInfo } from "./swarm.ts"
import { unlockKey, updateSwarm } from "./swarm-update.ts"
import { inspectTask, listTasks } from "./tasks.ts"
import {
  beginVolumeImport,
  cancelVolumeMove,
  forgetVolume,
  moveVolume,
  restoreData,
  setDefaultPolicy,
  useVolume,
} from "./volumes.ts"

type Op = ControlRequest["op"]
type Requests = { [O in Op]: Extract<ControlRequest, { readonly op: O }> }

const whole = <Item>(list: Answer<Listing<Item>>): Answer<ReadonlyArray<Item>> =>
  Result.map(list, (items) => complete(collectItems(items)))

/** Handles one kind of request. Handlers that look at the whole cluster work in portions. */
type Handler<O extends Op> = (
  context: ControlContext,
  request: Requests[O],
) => Answer<ControlAnswers[O]> | Work<Answer<ControlAnswers[O]>>

const handlers: { readonly [O in Op]: Handler<O> } = {
  "node.list": (context, request) => whole(listNodes(context, request.filters)),
  "node.inspect": (context, request) => inspectNode(context, request.name),
  "node.update": (context, request) => updateNode(context, request.name, request.version, request.spec),
  "node.remove": (context, request) => removeNode(context, request.name, request.force),
  "node.admit": (context, request) => admitNode(context, request),
  "node.renew": (context, request) => renewNode(context, request.nodeId, request.lostMember),
  "node.leave": (context, request) => leaveGroup(context, request.nodeId),
  "service.list": (context, request) => whole(listServices(context, request.filters, request.status)),
  "service.inspect": (context, request) => inspectService(context, request.name, request.insertDefaults),
  "service.create": (context, request) => createService(context, request.spec, request.by),
  "service.update": (context, request) => updateService(context, request),
  "service.restore": (context, request) => restoreService(context, request),
  "service.remove": (context, request) => removeService(context, request.name),
  "pull.targets": (context, request) => pullTargets(context, request.name),
  "pull.note": notePull,
  "job.control": controlJob,
  "stack.deploy": releaseOrPreview,
  "stack.rollback": releaseOrPreview,
  "stack.history": (context, request) => stackHistory(context, request.name, request),
  "image.find": (context, request) => findImages(context.tx, request),
  "image.announce": (context, request) => announceImage(context, request.image),
  "image.report": reportImage,
  "task.list": (context, request) => whole(listTasks(context, request.filters)),
  "task.inspect": (context, request) => inspectTask(context, request.name),
  "network.list": (context, request) => whole(listNetworks(context, request.filters)),
  "network.inspect": (context, request) => inspectNetwork(context, request),
  "network.create": (context, request) => createNetwork(context, request.spec),
  "network.remove": (context, request) => removeNetwork(context, request.name),
  "secret.list": (context, request) => whole(listData(context, "secrets", request.filters)),
  "secret.inspect": (context, request) => inspectData(context, "secrets", request.name),
  "secret.create": (context, request) => createData(context, "secrets", request.spec),
  "secret.update": (context, request) => updateData(context, "secrets", request.name, request.version, request.spec),
  "secret.remove": (context, request) => removeData(context, "secrets", request.name),
  "config.list": (context, request) => whole(listData(context, "configs", request.filters)),
  "config.inspect": (context, request) => inspectData(context, "configs", request.name),
  "config.create": (context, request) => createData(context, "configs", request.spec),
  "config.update": (context, request) => updateData(context, "configs", request.name, request.version, request.spec),
  "config.remove": (context, request) => removeData(context, "configs", request.name),
  "volume.homes": (context, request) => listVolumes(context, request),
  "volume.default": (context, request) => setDefaultPolicy(context, request.policy),
  "volume.use": (context, request) => useVolume(context, request),
  "volume.move": (context, request) => moveVolume(context, request),
  "volume.forget": (context, request) => forgetVolume(context, request.name),
  "volume.import": (context, request) => beginVolumeImport(context, request),
  "volume.cancel": (context, request) => cancelVolumeMove(context, request.name),
  "data.restore": (context, request) => restoreData(context, request),
  "data.restored": ({ tx }) => endRestore(tx),
  explain: (context, request) => explain(context, request.name),
  capacity: (context, request) => showCapacity(context, request.service),
  rebalance: (context, request) => rebalance(context, request.moves, request.dryRun),
  // `HistoryRecorder` writes the event.
  "backup.record": () => Result.succeed(null),
  plan: (context, request) => plan(context, request.requests, handleRequest),
  why: (context, request) => why({ reader: context.tx, now: context.now }, request.name),
  history: (context, request) => listHistory(context.tx, request),
  "swarm.inspect": (context) => inspectSwarm(context),
  "swarm.unlockkey": (context) => unlockKey(context),
  "swarm.update": (context, request) => updateSwarm(context, request, request.secrets),
  "swarm.info": (context) => swarmInfo(context),
}

export const isControlOp = (op: string): boolean => Object.hasOwn(handlers, op)

/**
 * The control API (swarmkit manager/controlapi): executes a client's request in the transaction of the leader's control
 * cycle. Returns the body of the Engine API's response, or null.
 */
export function* executeRequest<O extends Op>(
  context: ControlContext,
  request: Requests[O] & { readonly op: O },
): Work<Answer<ControlAnswers[O]>> {
  const op: O = request.op
  const result = handlers[op](context, request)
  return "next" in result ? yield* result : result
}

/** Executes a client's request as `executeRequest` does, but in one step. */
export const handleRequest = <O extends Op>(
  context: ControlContext,
  request: Requests[O] & { readonly op: O },
): Answer<ControlAnswers[O]> => complete(executeRequest<O>(context, request))
