import * as Result from "effect/Result"
import type { Mount } from "../../../core/model/container-spec.ts"
import { sharedPathOf, type TaskVolume } from "../../../core/model/data/kept-volumes.ts"
import { imageVolume, mountsOf, useOf } from "../../../core/model/mounts.ts"
import type { ServiceSpec } from "../../../core/model/service.ts"
import type { Task } from "../../../core/model/task.ts"
import { Random } from "../../../core/random.ts"
import { specOf } from "../../../core/store/reader.ts"
import { handleRequest } from "../../../nodes/manager/controlapi/handle-request.ts"
import type { ControlRequest } from "../../../nodes/manager/controlapi/request.ts"
import type { Deployed, WantedStack } from "../../../nodes/protocol/release.ts"
import { volumesToMount } from "../../../scheduler/volumes/project-files/mounts.ts"
import { contextOf } from "../../nodes/manager/stacks/deciding-leader.ts"
import { on, placed, StackWorld } from "../../nodes/manager/stacks/stack-world.ts"
import { asProject, asStack } from "../../nodes/manager/stacks/wanted.ts"
import type { Setting } from "./kinds.ts"

export const declaringImage = "db:with-volume"

/** How a release differs from the one with the kind's mount. */
export interface Variant {
  readonly mount?: "dropped" | "swapped"
  readonly version?: number
  readonly overlaps?: true
  readonly lacksDb?: true
  /** Adds a service that crashes, so that the release fails. */
  readonly isBroken?: true
}

const converted = new Map<string, WantedStack>()

/** The stack "shop" on node1. Its service "db" has a mount of one kind, which is empty or has data. */
export class Site extends StackWorld {
  readonly #setting: Setting
  readonly hasData: boolean
  #isOpened = false

  constructor(setting: Setting, hasData: boolean) {
    super(["node1"])
    this.#setting = setting
    this.hasData = hasData
    for (const image of [setting.image ?? "db:1", declaringImage])
      this.behaviours.set(image, { volumes: (task) => this.#volumesOf(task) })
  }

  /** Loading a file takes longer than running it. */
  wanted(variant: Variant = {}): WantedStack {
    const key = JSON.stringify([this.#setting, variant])
    const stack = converted.get(key) ?? this.#convert(variant)
    converted.set(key, stack)
    return stack
  }

  #convert({ mount, version = 1, overlaps, lacksDb, isBroken }: Variant): WantedStack {
    const { isOfStack, volume = {}, labels = {}, shipped, isDeclared, hasPeer, ...given } = this.#setting
    const volumes = { own: given.volumes ?? [], dropped: [], swapped: given.swapped ?? ["other:/data"] }[mount ?? "own"]
    const db = {
      image: isDeclared && mount !== "dropped" ? declaringImage : (given.image ?? "db:1"),
      environment: { VERSION: version },
      healthcheck: { test: "true" },
      restart: "always",
      volumes,
      deploy: {
        ...(given.constraints && placed(...given.constraints)),
        labels: { ...labels, ...(overlaps && { "drydock.overlap": "true" }) },
      },
    }
    const services = {
      ...(!lacksDb && { db }),
      ...(hasPeer && { peer: { image: "app:1", volumes: ["data:/files"] } }),
      ...(isBroken && { broken: { image: "app:crashes", restart: "always", environment: { VERSION: version } } }),
      // This makes node1 the busier node.
      filler: { image: "app:1", deploy: on("node1") },
    }
    const stack = (isOfStack ? asStack : asProject)(services, { volumes: { data: volume, other: {} } })
    const isShipped = (spec: ServiceSpec): boolean => spec.Name === "shop_db" && mount === undefined
    return {
      ...stack,
      Services: stack.Services.map((spec) => (shipped && isShipped(spec) ? mounting(spec, shipped) : spec)),
    }
  }

  /** Deploys, and lets the release end. */
  release(variant: Variant = {}, undo = false): this {
    return this.request({ op: "stack.deploy", stack: this.wanted(variant), prune: true, undo }).after(undo ? 30 : 10)
  }

  /** The release with the mount has run, and then an empty node2 has joined. */
  opened(): this {
    if (!this.#isOpened) this.release().join("node2")
    this.#isOpened = true
    return this
  }

  preview(request: Extract<ControlRequest, { op: "stack.deploy" | "stack.rollback" }>): Deployed {
    const context = contextOf(this.store.begin(this.now), new Random("preview"))
    return Result.getOrThrow(handleRequest(context, { ...request, preview: "steps" }))
  }

  /** As a node reports them: the recorded volumes, or new ones. */
  #volumesOf(task: Task): ReadonlyArray<TaskVolume> {
    const { Image, Mounts = [] } = specOf(this.store, task)?.ContainerSpec ?? {}
    const declared = Image === declaringImage && Mounts.length === 0 ? [imageVolume("/data")] : []
    const Name = volumesToMount(this.store, task)?.[0]?.Name ?? `unnamed-on-${task.NodeID}`
    return [...Mounts, ...declared].flatMap((mount): ReadonlyArray<TaskVolume> => {
      const Path = sharedPathOf(mount)
      if (Path !== undefined) return [{ Name, Path, ...(this.hasData && { Written: "photo.jpg" }) }]
      return useOf(mount).kind === "anonymous" ? [{ Name, Target: "/data" }] : []
    })
  }
}

function mounting(spec: ServiceSpec, mount: Mount): ServiceSpec {
  const ContainerSpec = { ...spec.TaskTemplate.ContainerSpec, Mounts: [...mountsOf(spec), mount] }
  return { ...spec, TaskTemplate: { ...spec.TaskTemplate, ContainerSpec } }
}
