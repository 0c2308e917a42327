import * as Result from "effect/Result"
import { splitWords } from "../../../core/go/words.ts"
import { isSecretName } from "../../../core/secret-name.ts"
import { shellWord } from "../../../core/shell-word.ts"
import { sha256 } from "../../docker/engine/images/image.ts"
import type { Input } from "../../world/input.ts"
import type { SessionOptions } from "../session.ts"
import { hiddenArchive, hiddenBytes, hiddenLogin, secretsInArchive } from "./bytes.ts"
import { type Decision, inputs } from "./decisions.ts"
import { secretsIn } from "./known-secrets.ts"
import { Texts } from "./texts.ts"
import { uploadsIn, withArchive } from "./uploads.ts"

type Json = Readonly<Record<string, unknown>>
type Table = { readonly [name: string]: Decision | Table }

const isObject = (value: unknown): value is Json => typeof value === "object" && value !== null && !Array.isArray(value)

/** The placeholders for the swarm's own join tokens and unlock key. `Session` replaces them with the real ones. */
export type OwnSecret = "SWMTKN-worker" | "SWMTKN-manager" | "SWMKEY"

/** Removes from a session's options and inputs what must not be shared, according to `decisions.ts`. */
export class Cleaner {
  readonly texts = new Texts()
  /**
   * The cleaned data of inputs that are cleaned together: keys that make up a typed line, and the pieces of an archive.
   */
  readonly #data = new Map<Input, string>()
  /** The digest of each uploaded archive after it was hidden, by the upload's ID. */
  readonly #digests = new Map<string, string>()

  /** The contents of secrets and configs, in the order in which they appear. */
  readonly #contents: Array<string> = []

  /** The texts of inputs in which something was hidden, and what they have become. */
  readonly #changed = new Map<string, string>()

  constructor(given: ReadonlyArray<Input>) {
    this.texts.know(given.flatMap((input) => [...secretsIn(input)]))
    const uploads = uploadsIn(given)
    this.texts.know(uploads.flatMap(({ archive }) => [...secretsInArchive(archive, isSecretName)]))
    for (const upload of uploads) {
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

  /**
   * Cleans a command that caused some of the inputs. Call it after `input`: a text that is hidden in a request is then
   * hidden here too, whatever flag it came from. Quotes are removed first, because they change what a text looks like.
   */
  commandLine(line: string): string {
    const words = Result.getOrUndefined(splitWords(line))
    if (words === undefined) return this.texts.clean(line)

    const changed = [...this.#changed].sort(([a], [b]) => b.length - a.length)
    const asInRequests = words.map((word) =>
      changed.reduce((rest, [given, cleaned]) => replacedWhole(rest, given, cleaned), word),
    )
    const cleaned = this.texts.cleanWords(asInRequests)
    return cleaned.every((word, at) => word === words[at]) ? line : cleaned.map(shellWord).join(" ")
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
      else if (typeof decision === "string") cleaned[field] = this.#decided(decision, given, own)
      else if (isObject(given)) cleaned[field] = this.#member(given, "op", decision, own)
    }
    return name === "load-image" ? this.#withDigests(cleaned) : cleaned
  }

  #decided(decision: Decision, value: unknown, own: OwnSecret | undefined): unknown {
    switch (decision) {
      case "plain":
        return value
      case "text":
        return this.#text(value, "", own)
      case "hidden":
        return typeof value === "string" ? this.#noted(value, this.texts.hide(value)) : undefined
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
    if (Array.isArray(value))
      return value.every((one) => typeof one === "string")
        ? this.#words(value)
        : value.map((one) => this.#text(one, name, own))
    if (!isObject(value)) return value
    const fields = Object.entries(value).filter(([field]) => !leftOut.has(field))
    return Object.fromEntries(fields.map(([field, one]) => [this.#name(field), this.#text(one, field, own)]))
  }

  #string(value: string, name: string, own: OwnSecret | undefined): string {
    if (name === "Data") return this.#content(value)
    if (name === "archive") return hiddenArchive(value, this.texts)
    if (name === "RegistryAuth") return hiddenLogin(value, this.texts)
    if (name === "token" && own !== undefined) return own
    if (name === "CACert" && /^(-----BEGIN CERTIFICATE-----[\w+/=\s]+-----END CERTIFICATE-----\s*)*$/.test(value))
      return value
    const isSecret = isSecretName(name) && !references.has(name)
    return this.#noted(value, isSecret ? this.texts.hide(value) : this.texts.cleanSetting({ name, value }))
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

  #words(values: ReadonlyArray<string>): ReadonlyArray<string> {
    return this.texts.cleanWords(values).map((cleaned, at) => this.#noted(values[at] ?? "", cleaned))
  }

  /** Returns the cleaned text, and remembers it for command lines. */
  #noted(given: string, cleaned: string): string {
    if (cleaned !== given) this.#changed.set(given, cleaned)
    return cleaned
  }

  /**
   * Cleans the name of a field. The API's own names are plain words, but those of labels and options may be anything.
   */
  #name(name: string): string {
    return /^[A-Za-z]+$/.test(name) ? name : this.texts.clean(name)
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

/** Replaces a text wherever it is not a part of a longer word or number. */
const replacedWhole = (text: string, part: string, replacement: string): string =>
  text.replaceAll(part, (found, at: number) =>
    /[A-Za-z0-9]/.test(text.charAt(at - 1) + text.charAt(at + part.length)) ? found : replacement,
  )

const fillers = "xyzabcdefghijklmnopqrstuvw"

/** The fields that are dropped. A swarm without a given root certificate creates its own. */
const leftOut: ReadonlySet<string> = new Set(["SigningCACert", "SigningCAKey"])

/** The fields that only refer to a secret. */
const references: ReadonlySet<string> = new Set(["SecretID", "SecretName"])

type Typed = Extract<Input, { readonly type: "engine" }> & { readonly request: { readonly op: "input" } }
const isTyped = (input: Input): input is Typed => input.type === "engine" && input.request.op === "input"
