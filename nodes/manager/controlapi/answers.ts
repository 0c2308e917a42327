import type { Node } from "../../../core/model/node.ts"
import type { ApiNetwork, ApiService, ApiSwarm, ApiTask } from "../../../core/model/responses.ts"
import type { Config, Secret } from "../../../core/model/secrets-and-configs.ts"
import type { Capacity } from "../../../scheduler/explain/capacity.ts"
import type { Explanation } from "../../../scheduler/explain/explain.ts"
import type { Plan } from "../../../scheduler/plan/plan.ts"
import type { ClusterVolumes } from "../../../scheduler/volumes/view.ts"
import type { History, Why } from "../../protocol/history.ts"
import type { Deployed, StackHistory } from "../../protocol/release.ts"
import type { KnownImages } from "../../protocol/shipping.ts"
import type { Admission } from "./admission.ts"
import type { NetworkCreated } from "./networks.ts"
import type { Rebalanced } from "./planning.ts"
import type { ControlRequest } from "./request.ts"
import type { SwarmInfo } from "./swarm.ts"

/** What the leader answers to each control request: the body of the Engine API's response, or null. */
export interface ControlAnswers {
  "node.list": ReadonlyArray<Node>
  "node.inspect": Node
  "node.update": null
  "node.remove": null
  "node.admit": Admission
  "node.renew": Admission
  "node.leave": null
  "service.list": ReadonlyArray<ApiService>
  "service.inspect": ApiService
  "service.create": { readonly ID: string }
  "service.update": { readonly Warnings: ReadonlyArray<string> | null }
  "service.restore": { readonly Warnings: null }
  "service.remove": null
  "pull.targets": ReadonlyArray<string>
  "pull.note": null
  "job.control": { readonly Run?: number }
  "stack.deploy": Deployed
  "stack.rollback": Deployed
  "stack.history": StackHistory
  "image.find": KnownImages
  "image.announce": null
  "image.report": null
  "task.list": ReadonlyArray<ApiTask>
  "task.inspect": ApiTask
  "network.list": ReadonlyArray<ApiNetwork>
  "network.inspect": ApiNetwork
  "network.create": NetworkCreated
  "network.remove": null
  "secret.list": ReadonlyArray<Secret>
  "secret.inspect": Secret
  "secret.create": { readonly ID: string }
  "secret.update": null
  "secret.remove": null
  "config.list": ReadonlyArray<Config>
  "config.inspect": Config
  "config.create": { readonly ID: string }
  "config.update": null
  "config.remove": null
  "volume.homes": ClusterVolumes
  "volume.default": null
  "volume.use": null
  "volume.move": null
  "volume.forget": null
  "volume.import": null
  "data.restore": null
  "data.restored": null
  "volume.cancel": null
  "swarm.inspect": ApiSwarm
  "swarm.unlockkey": { readonly UnlockKey: string }
  "swarm.update": null
  "swarm.info": SwarmInfo
  explain: { readonly Tasks: ReadonlyArray<Explanation> }
  capacity: Capacity
  rebalance: Rebalanced
  "backup.record": null
  plan: Plan
  why: Why
  history: History
}

export type AnswerTo<Request extends ControlRequest> = ControlAnswers[Request["op"]]
