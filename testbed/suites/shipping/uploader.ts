import * as Result from "effect/Result"
import type { Answer } from "../../../core/errors.ts"
import { repositoryOf } from "../../../core/image-name.ts"
import type { Instant } from "../../../core/instant.ts"
import type { ContainerSpec } from "../../../core/model/container-spec.ts"
import type { ServiceSpec } from "../../../core/model/service.ts"
import { chunksOf } from "../../../core/model/shipped-image.ts"
import { namespaceLabel } from "../../../core/model/stack.ts"
import { encodeAuth } from "../../../core/registry-auth.ts"
import type { ControlRequest } from "../../../nodes/manager/controlapi/request.ts"
import type { Deployed } from "../../../nodes/protocol/release.ts"
import type { UploadStatus } from "../../../nodes/protocol/shipping.ts"
import { batchOf } from "../../../nodes/shipping/batch.ts"
import type { Cluster } from "../../../sim/cluster/cluster.ts"
import type { Input } from "../../../sim/world/input.ts"
import { type Build, buildVersion } from "./builds.ts"
import { patchTopLayer, type Rebuilt } from "./patch.ts"

/** A client's requests to one manager. Each `yield` returns the body of the answer. */
type Script = (host: string) => Generator<Input, void, unknown>

interface Client {
  readonly script: Script
  attemptsLeft: number
  attempt?: { readonly host: string; readonly steps: ReturnType<Script>; answer?: Answer<unknown> | undefined }
  retryAt: Instant
}

const attempts_max = 10
const timeout_ms = 3_000

/** Clients that upload and deploy while time passes. After an error or a timeout, one starts again at another manager. */
export class Uploader {
  /** Every build so far, by the name of its image. */
  readonly builds = new Map<string, Build>()
  /** The layers that managers have rebuilt from patches. */
  readonly rebuilt: Rebuilt = { right: 0, wrong: [] }
  readonly #clients = new Set<Client>()
  #turn = 0

  get isIdle(): boolean {
    return this.#clients.size === 0
  }

  /**
   * Uploads and deploys a version, and returns the image's name. The client does not wait for a majority: the managers
   * must refuse it until there is one.
   */
  deploy(version: number, isPatched = false): string {
    const build = this.#build(version, isPatched)
    const { rebuilt } = this
    this.#begin(function* (host) {
      if (isPatched) yield* patchTopLayer(host, build, rebuilt)
      yield* upload(host, build, build.chunks.size)
      for (let tries = 0; tries < 50; tries++) {
        const deployed = (yield {
          type: "request",
          host,
          request: release("shop", { Image: build.image.Name }),
        }) as Deployed
        if (deployed.Refusals.length === 0) return
      }
    })
    return build.image.Name
  }

  /**
   * Deploys a version as the new stack "first", and uploads it only after the commit. The client dies after `chunks`
   * chunks. Returns the image's name.
   */
  deployFirst(version: number, chunks: number): string {
    const build = this.#build(version)
    const request = { ...release("first", { Image: build.image.Name }), duringUpload: true }
    this.#begin(function* (host) {
      yield { type: "request", host, request: { op: "image.announce", image: build.image } }
      const { Refusals } = (yield { type: "request", host, request }) as Deployed
      yield* upload(host, build, chunks)
      if (Refusals.length > 0) yield { type: "request", host, request }
    })
    return build.image.Name
  }

  /** Deploys a registry's public image as the stack "hub", with a login. Returns the image's name. */
  deployPulled(version: number): string {
    const Image = `nginx:1.${version}`
    this.request(
      release("hub", { Image, PullOptions: { RegistryAuth: encodeAuth({ username: "ci", password: "token" }) } }),
    )
    return Image
  }

  abandonUpload(version: number, chunks: number): void {
    const build = this.#build(version)
    this.#begin((host) => upload(host, build, chunks))
  }

  request(request: ControlRequest): void {
    this.#begin(function* (host) {
      yield { type: "request", host, request }
    }, 1)
  }

  proceed(cluster: Cluster): void {
    for (const client of this.#clients) {
      if (cluster.now >= client.retryAt) this.#startAttempt(cluster, client)
      const { attempt } = client
      if (!attempt?.answer || Result.isFailure(attempt.answer) || !cluster.world.host(attempt.host)?.running) continue
      const step = attempt.steps.next(attempt.answer.success)
      attempt.answer = undefined
      client.retryAt = cluster.now + timeout_ms
      const answer = (given: Answer<unknown>): void => {
        attempt.answer = given
      }
      if (step.done) this.#clients.delete(client)
      else cluster.apply(step.value, { answer })
    }
  }

  #startAttempt({ world, now }: Cluster, client: Client): void {
    const managers = world.hosts.filter(({ manager }) => manager !== undefined)
    const host = managers[this.#turn++ % managers.length]?.name
    client.retryAt = now + timeout_ms
    if (client.attemptsLeft-- === 0) this.#clients.delete(client)
    else if (host) client.attempt = { host, steps: client.script(host), answer: Result.succeed(undefined) }
  }

  #begin(script: Script, attemptsLeft: number = attempts_max): void {
    this.#clients.add({ script, attemptsLeft, retryAt: 0 })
  }

  #build(version: number, isPatched = false): Build {
    const build = buildVersion(version, isPatched)
    this.builds.set(build.image.Name, build)
    return build
  }
}

/**
 * Uploads an image. As in a first deploy, some chunks go ahead in a batch, whose record expires while the image still
 * needs them.
 */
function* upload(host: string, { image, chunks }: Build, chunks_max: number): ReturnType<Script> {
  const batch = batchOf(repositoryOf(image.Name), [...chunks.keys()].slice(-3, -1))
  let left = chunks_max
  for (const record of [batch, image]) {
    yield { type: "request", host, request: { op: "image.announce", image: record } }
    const query = { image: record.Name, chunks: [...new Set(chunksOf(record))], wait: false }
    const { Missing } = (yield { type: "upload-status", host, query }) as UploadStatus
    for (const hash of Missing) {
      if (left-- === 0) return
      yield { type: "upload", host, image: record.Name, hash, data: chunks.get(hash)?.toString("base64") ?? "" }
    }
  }
}

function release(Name: string, ContainerSpec: ContainerSpec): Extract<ControlRequest, { readonly op: "stack.deploy" }> {
  const web: ServiceSpec = {
    Name: `${Name}_web`,
    Labels: { [namespaceLabel]: Name },
    Mode: { Global: {} },
    UpdateConfig: { Parallelism: 0, FailureAction: "continue" },
    TaskTemplate: { ContainerSpec },
  }
  const stack = { Name, Networks: [], ExternalNetworks: [], Secrets: [], Configs: [], Services: [web] }
  return { op: "stack.deploy", stack }
}
