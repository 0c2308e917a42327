import { predefinedNetworks } from "../../../core/model/network.ts"
import type { ServiceSpec } from "../../../core/model/service.ts"
import { TaskSpec } from "../../../core/model/task-spec.ts"
import { placeholderLabel } from "../../docker/engine/containers/policy.ts"
import { standInCheck } from "../../docker/engine/containers/stand-in.ts"
import type { EngineRequest } from "../../docker/engine/engine-request.ts"
import type { Input } from "../../world/input.ts"
import { type Prepared, Repetition } from "../older-release.ts"
import type { OriginalRun } from "../repetition/original-run.ts"
import type { SessionOptions } from "../session.ts"
import { Cleaner } from "./cleaner.ts"
import { imageSettings, sessionOptions } from "./fields.ts"
import { asPlaceholder, placeholderLabels } from "./placeholders.ts"
import type { Texts } from "./texts.ts"

type Of<Op> = Extract<EngineRequest, { readonly op: Op }>

/** An image without layers, whose containers are placeholders. */
const emptyImage = JSON.stringify({ config: { Labels: placeholderLabels() }, rootfs: { type: "layers", diff_ids: [] } })

/** A session that repeats a run with only what a link may have. Its log is the link's run. */
export class SharedSession extends Repetition {
  readonly #original: OriginalRun
  readonly #cleaner: Cleaner
  /** The pieces of each upload and of each container's typed input, by its ID. */
  readonly #pieces = new Map<string, Array<string>>()
  /** The IDs of the containers, execs and uploads that lose something. */
  readonly #lossy = new Set<string | undefined>()

  /** With `trustsFiles`, a service keeps its program although its secrets or configs may have markers for contents. */
  constructor(original: OriginalRun, inputs: ReadonlyArray<Input>, texts: Texts, trustsFiles: boolean) {
    super(new Cleaner(texts).clean(original.options, sessionOptions) as SessionOptions, original)
    this.#original = original
    this.#cleaner = new Cleaner(texts, (spec, given, losses) => this.#service(spec, given, losses, trustsFiles))

    // A first pass learns the names, and what a container will lose after its creation.
    const scout = new Cleaner(texts.withOwnMarkers())
    for (const input of inputs) scout.input(input)
    for (const { request } of inputs.filter((input) => input.type === "engine")) {
      if (request.op === "extract" && scout.loses(request.archive, "archive"))
        this.#lossy.add(request.containerId ?? "")
      if (request.op !== "upload" && request.op !== "input") continue
      if (!this.#pieces.get(request.id)?.push(request.data)) this.#pieces.set(request.id, [request.data])
    }
    for (const name of [...predefinedNetworks, "ingress", ...scout.names]) this.#cleaner.names.add(name)
  }

  protected override prepare(translated: Input, given: Input): Prepared {
    // Whoever repeats the run has the same hosts, objects, images and volumes.
    const known = this.world.hosts.flatMap(({ name, engine }) => [
      name,
      ...engine.images().flatMap(({ Id, References }) => [Id, ...References]),
      ...engine.volumes().map(({ Name }) => Name),
    ])
    for (const name of [...known, ...this.counterparts.ids.values()]) this.#cleaner.names.add(name)

    const input = this.#cleaner.input(translated)
    if (input?.type !== "engine" || translated.type !== "engine" || given.type !== "engine") return { input }
    const isHollow = this.#isHollow(given.request)
    return {
      input: { ...input, request: this.#revised(input.host, input.request, translated.request, isHollow) },
      isHollow,
    }
  }

  #service(spec: ServiceSpec, original: ServiceSpec, losses: ReadonlyArray<string>, trustsFiles: boolean): ServiceSpec {
    const { Image, Secrets = [], Configs = [] } = spec.TaskTemplate.ContainerSpec ?? {}
    const lacksFiles = !trustsFiles && Secrets.length + Configs.length > 0
    if (losses.length === 0 && !lacksFiles && !this.#isLossyImage(Image)) return spec
    return asPlaceholder(spec, losses, this.#original.exitOf(spec.Name, original.TaskTemplate.ContainerSpec))
  }

  /** Whether an image was made here without some of its files or settings. */
  #isLossyImage(name = ""): boolean {
    return this.world.hosts.some(({ engine }) => engine.image(name)?.Settings.Labels?.[placeholderLabel] !== undefined)
  }

  #losesInput(id: string): boolean {
    return this.#cleaner.loses(this.#pieces.get(id)?.join(""), "value")
  }

  /** Whether a request loses the command, the keys or the files that were its point. */
  #isHollow(request: EngineRequest): boolean {
    if (request.op === "input") return request.data !== "" && this.#losesInput(request.id)
    return (request.op === "exec" || request.op === "extract") && this.#cleaner.loses(request, "engineRequest")
  }

  /** Makes a cleaned request to an engine fit what it has lost. `original` has the same `op`. */
  #revised(host: string, request: EngineRequest, original: EngineRequest, isHollow: boolean): EngineRequest {
    if (request.op === "exec" && isHollow) return { ...request, argv: [standInCheck] }
    if (request.op === "input" && !isHollow) return { ...request, data: (original as Of<"input">).data }
    if (request.op === "create" || request.op === "update") return this.#container(request, original as Of<"create">)
    if (request.op === "upload") return this.#upload(request, (original as Of<"upload">).id)
    if (request.op === "make-image") return this.#image(host, request, original as Of<"make-image">)
    if (request.op !== "load-image") return request
    const isLossy = (original as Of<"load-image">).layers.some((layer) => this.#lossy.has(Object(layer).upload))
    return isLossy || this.#cleaner.loses(original, "engineRequest")
      ? { ...request, description: emptyImage, layers: [] }
      : request
  }

  #container(request: Of<"create" | "update">, { container: { spec }, files }: Of<"create">): EngineRequest {
    const { containerId = "", container } = request
    const hasLost =
      this.#cleaner.loses(spec, TaskSpec) || this.#cleaner.loses(files, "archive") || this.#losesInput(containerId)
    if (hasLost || this.#isLossyImage(container.spec.ContainerSpec?.Image)) this.#lossy.add(containerId)
    if (!this.#lossy.has(containerId)) return request
    const labels = { ...container.labels, ...placeholderLabels(this.#original.exitOf(containerId)) }
    return { ...request, container: { ...container, labels } }
  }

  /** The first piece of an upload brings all that is kept of its archive, and the others are empty. */
  #upload(request: Of<"upload">, id: string): Of<"upload"> {
    const pieces = this.#pieces.get(id)?.splice(0) ?? []
    const whole = Buffer.concat(pieces.map((piece) => Buffer.from(piece, "base64"))).toString("base64")
    if (this.#cleaner.loses(whole, "archive")) this.#lossy.add(id)
    const data = String(this.#cleaner.clean(whole, "archive"))
    return { ...request, size: Buffer.byteLength(data, "base64"), data }
  }

  /** A step of a build keeps the settings that it has from its parent, since those are in the link already. */
  #image(host: string, request: Of<"make-image">, { settings, layer }: Of<"make-image">): Of<"make-image"> {
    const inherited = Object(this.world.host(host)?.engine.image(request.parent ?? "")?.Settings)
    const all = Object.entries(settings)
    const same = all.filter(([field, value]) => JSON.stringify(value) === JSON.stringify(inherited[field]))
    const { archive, upload, containerId } = Object(layer)
    const hasLost =
      this.#cleaner.loses(Object.fromEntries(all.filter((setting) => !same.includes(setting))), imageSettings) ||
      this.#cleaner.loses(archive, "archive") ||
      this.#lossy.has(upload ?? containerId) ||
      this.#isLossyImage(request.parent)
    const kept = { ...request.settings, ...Object.fromEntries(same) }
    return { ...request, settings: hasLost ? { ...kept, Labels: { ...kept.Labels, ...placeholderLabels() } } : kept }
  }
}
