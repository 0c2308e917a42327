import { sha256 } from "../../docker/engine/images/image.ts"
import type { Input } from "../../world/input.ts"
import type { SessionOptions } from "../session.ts"
import { hiddenArchive, hiddenBytes, hiddenLogin } from "./bytes.ts"
import { type Decision, inputs } from "./decisions.ts"
import { isUsersMap, isVariables, ownWordsIn } from "./own-names.ts"
import { StandIns } from "./stand-ins.ts"
import { Texts } from "./texts.ts"
import { uploadsIn, withArchive } from "./uploads.ts"

type Json = Readonly<Record<string, unknown>>
type Table = { readonly [name: string]: Decision | Table }

const isObject = (value: unknown): value is Json => typeof value === "object" && value !== null && !Array.isArray(value)

/** The placeholders for the swarm's own join tokens and unlock key. `Session` replaces them with the real ones. */
export type OwnSecret = "SWMTKN-worker" | "SWMTKN-manager" | "SWMKEY"

/** Removes from a session's options and inputs what must not be shared, according to `decisions.ts`. */
export class Cleaner {
  readonly texts: Texts
  /**
   * The cleaned data of inputs that are cleaned together: keys that make up a typed line, and the pieces of an archive.
   */
  readonly #data = new Map<Input, string>()
  /** The digest of each uploaded archive after it was hidden, by the upload's ID. */
  readonly #digests = new Map<string, string>()

  /** The contents of secrets and configs, in the order in which they appear. */
  readonly #contents: Array<string> = []

  constructor(given: ReadonlyArray<Input>, options?: SessionOptions, standIns = new StandIns()) {
    this.texts = new Texts(ownWordsIn([given, options]), standIns)
    // A client may use a password before the input that shows it to be one.
    for (const input of given) if (input.type === "request" || isOfContainer(input)) this.input(input)
    for (const upload of uploadsIn(given)) {
      const { whole, data } = withArchive(upload, hiddenArchive(upload.archive, this.texts))
      for (const [input, piece] of data) this.#data.set(input, piece)
      this.#digests.set(String(this.#text(upload.id)), sha256(whole))
    }
    const streams = new Map<string, Array<Typed>>()
    for (const input of given.filter(isTyped)) {
      const name = `${input.host} ${input.request.id}`
      streams.set(name, [...(streams.get(name) ?? []), input])
    }
    for (const stream of streams.values()) {
      const line = this.texts.clean(stream.map(({ request }) => request.data).join(""))
      let at = 0
      for (const input of stream) {
        this.#data.set(input, line.slice(at, at + input.request.data.length))
        at += input.request.data.length
      }
    }
  }

  options({ seed, managers, workers, start, ...rest }: SessionOptions): SessionOptions {
    return { seed, managers, workers, start, ...(this.#text(rest) as Partial<SessionOptions>) }
  }

  /** Cleans an input. `own` says which of the swarm's own secrets it contains, if any. */
  input(input: Input, own?: OwnSecret): Input {
    const typed = this.#data.get(input)
    const cleaned = this.#member(input as unknown as Json, "type", inputs, own)
    if (typed !== undefined)
      return { ...cleaned, request: { ...(cleaned.request as Json), data: typed } } as unknown as Input
    // Cleaning keeps the shape of an input.
    return cleaned as unknown as Input
  }

  /** Cleans a member of a union by its decisions. Fields without a decision are dropped. */
  #member(value: Json, tag: string, table: Table, own?: OwnSecret): Json {
    const name = String(value[tag])
    const decisions = Object.hasOwn(table, name) ? table[name] : undefined
    const cleaned: Record<string, unknown> = {}
    for (const [field, given] of Object.entries(value)) {
      const decision = isObject(decisions) && Object.hasOwn(decisions, field) ? (decisions as Table)[field] : undefined
      if (field === tag) cleaned[field] = name
      else if (decision === undefined || given === undefined || given === null) continue
      else if (typeof decision === "string") cleaned[field] = this.#decided(decision, given, field, own)
      else if (isObject(given)) cleaned[field] = this.#member(given, "op", decision, own)
    }
    return name === "load-image" ? this.#withDigests(cleaned) : cleaned
  }

  #decided(decision: Decision, value: unknown, field: string, own: OwnSecret | undefined): unknown {
    switch (decision) {
      case "plain":
        return value
      case "text":
        return this.#text(value, field, own)
      case "hidden":
        return typeof value === "string" ? this.texts.hide(value) : undefined
      case "unlockKey":
        return own ?? this.texts.hide(String(value))
      case "login":
        return hiddenLogin(String(value), this.texts)
      case "archive":
        return this.#archives(value)
    }
  }

  #archives(value: unknown): unknown {
    if (typeof value === "string") return hiddenArchive(value, this.texts)
    if (Array.isArray(value)) return value.map((one) => this.#archives(one))
    if (!isObject(value)) return value
    if (typeof value.upload === "string") return { upload: this.texts.clean(value.upload) }
    return Object.fromEntries(Object.entries(value).map(([path, one]) => [this.texts.clean(path), this.#archives(one)]))
  }

  /** Cleans the strings in a value, at any depth. `name` is the name of its field. */
  #text(value: unknown, name = "", own?: OwnSecret): unknown {
    if (typeof value === "string") return this.#string(value, name, own)
    if (Array.isArray(value)) {
      const isCommand = !isVariables(name) && value.every((one) => typeof one === "string")
      return isCommand ? this.texts.cleanArguments(value) : value.map((one) => this.#text(one, name, own))
    }
    if (!isObject(value)) return value
    const fields = Object.entries(value).filter(([field]) => !leftOut.has(field))
    return Object.fromEntries(
      fields.map(([field, one]) => {
        if (isUsersMap(name) && typeof one === "string") return [this.texts.clean(field), this.#label(one, field)]
        const isOfApi = !isUsersMap(name) && /^[A-Za-z_]+(\d[A-Za-z]*)?$/.test(field)
        return [isOfApi ? field : this.texts.clean(field), this.#text(one, field, own)]
      }),
    )
  }

  #string(value: string, name: string, own: OwnSecret | undefined): string {
    if (name === "Data") return this.#content(value)
    if (name === "archive") return hiddenArchive(value, this.texts)
    if (name === "RegistryAuth") return hiddenLogin(value, this.texts)
    if (name === "token" && own !== undefined) return own
    if (name === "CACert" && /^(-----BEGIN CERTIFICATE-----[\w+/=\s]+-----END CERTIFICATE-----\s*)*$/.test(value))
      return value
    const [, variable, text = ""] = (isVariables(name) && /^([^=]*)=(.*)$/s.exec(value)) || []
    if (variable !== undefined) return `${this.texts.clean(variable)}=${this.texts.cleanValue(variable, text)}`
    const json = name === "description" ? this.#json(value) : undefined
    return json ?? this.texts.cleanValue(references.has(name) ? "" : name, value)
  }

  /** Cleans the value of a label or an option. Its name is the user's, even if a field of the API has it too. */
  #label(value: string, name: string): string {
    return (hasJson.test(name) && this.#json(value)) || this.texts.cleanValue(name, value)
  }

  /** Cleans a text that has an object of the API in JSON, whose fields keep their names. Undefined for any other text. */
  #json(text: string): string | undefined {
    try {
      const json: unknown = JSON.parse(text)
      return typeof json === "object" ? JSON.stringify(this.#text(json)) : undefined
    } catch {
      return undefined
    }
  }

  /**
   * Hides the content of a secret or config. Different contents of one size get the letters of `fillers` in turn, or a
   * deploy that rotates them would replay as no change.
   */
  #content(base64: string): string {
    if (!this.#contents.includes(base64)) this.#contents.push(base64)
    const size = (one: string): number => Buffer.byteLength(one, "base64")
    const variant = this.#contents.filter((other) => size(other) === size(base64)).indexOf(base64)
    return hiddenBytes(base64, fillers[variant % fillers.length])
  }

  /** Updates the diff IDs in an image's description to those of its cleaned layers. */
  #withDigests(request: Json): Json {
    const { description, layers } = request
    try {
      const image: { readonly rootfs: { readonly diff_ids: ReadonlyArray<string> } } = JSON.parse(String(description))
      const diff_ids = image.rootfs.diff_ids.map((digest, at) => {
        const archive: unknown = Array.isArray(layers) ? layers[at] : undefined
        const uploaded = isObject(archive) ? this.#digests.get(String(archive.upload)) : undefined
        const cleaned = typeof archive === "string" ? sha256(Buffer.from(archive, "base64")) : uploaded
        if (cleaned === undefined) return digest
        this.texts.rename(digest.replace(/^sha256:/, ""), cleaned.replace(/^sha256:/, ""))
        return cleaned
      })
      return { ...request, description: JSON.stringify({ ...image, rootfs: { ...image.rootfs, diff_ids } }) }
    } catch {
      return request
    }
  }
}

const fillers = "xyzabcdefghijklmnopqrstuvw"

/** The fields that are dropped. A swarm without a given root certificate creates its own. */
const leftOut: ReadonlySet<string> = new Set(["SigningCACert", "SigningCAKey"])

/** The fields that only refer to a secret. */
const references: ReadonlySet<string> = new Set(["SecretID", "SecretName"])

/** The labels that may have JSON of the API. */
const hasJson = /^(com\.docker|drydock)\./

const isOfContainer = (input: Input): boolean => input.type === "engine" && /^(create|exec)$/.test(input.request.op)

type Typed = Extract<Input, { readonly type: "engine" }> & { readonly request: { readonly op: "input" } }
const isTyped = (input: Input): input is Typed => input.type === "engine" && input.request.op === "input"
