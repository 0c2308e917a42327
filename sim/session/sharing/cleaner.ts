import { textOf } from "../../../core/files/bytes.ts"
import type { GoType } from "../../../core/go/json/types.ts"
import { userLabelOf } from "../../../core/model/labels/user-labels.ts"
import type { ServiceSpec } from "../../../core/model/service.ts"
import { encodeAuth, noLogin } from "../../../core/registry-auth.ts"
import { pack, unpack } from "../../../core/tar/tar.ts"
import { imageReferenceError } from "../../../nodes/manager/controlapi/image-reference.ts"
import { signalNumber } from "../../docker/kernel/signals.ts"
import type { Input } from "../../world/input.ts"
import { decisionsOf } from "./decisions.ts"
import { apiMembers, type Decision, type Fields, fixedWords, hashLabels, keptLabels, type Rule } from "./fields.ts"
import type { Texts } from "./texts.ts"

type Json = Readonly<Record<string, unknown>>

/** Changes a cleaned service, given its original and what its tasks have lost. */
type Revise = (cleaned: ServiceSpec, original: ServiceSpec, losses: ReadonlyArray<string>) => ServiceSpec

/** Thrown within an input that no link may have. */
class Unshared extends Error {}

const isGoType = (decision: Fields | GoType<unknown>): decision is GoType<unknown> =>
  typeof decision.read === "function"
const isObject = (value: unknown): value is Json => typeof value === "object" && value !== null
const base64 = (text: string): string => Buffer.from(text).toString("base64")
const own = <A>(table: Readonly<Record<string, A>> | undefined, key: string): A | undefined =>
  table && Object.hasOwn(table, key) ? table[key] : undefined

/** Matches what Docker puts before the command of a health check. */
const checkKind = /^CMD(-SHELL)?$/

/** The strings in a value, including the keys of its objects. */
function stringsIn(value: unknown): ReadonlyArray<string> {
  if (Array.isArray(value)) return value.flatMap(stringsIn)
  if (isObject(value)) return Object.entries(value).flatMap(([key, one]) => [key, ...stringsIn(one)])
  return typeof value === "string" ? [value] : []
}

const isBlank = (value: unknown): boolean => (isObject(value) ? Object.values(value).every(isBlank) : !value)

/** Copies values with only what the decisions about their fields allow. */
export class Cleaner {
  readonly #texts: Texts
  readonly #revise: Revise
  /** The names and IDs that things in the run have, by which requests may refer to them. */
  readonly names = new Set<string>()
  /** The marker of each loss so far, in order. */
  readonly #losses: Array<string> = []
  /** The losses of the last task spec. */
  #taskLosses: ReadonlyArray<string> = []

  constructor(texts: Texts, revise: Revise = (cleaned) => cleaned) {
    this.#texts = texts
    this.#revise = revise
  }

  /** Cleans an input, which keeps its shape. Undefined if no link may have it. */
  input(input: Input): Input | undefined {
    try {
      return this.member({ ...input }, "input") as unknown as Input
    } catch (error) {
      if (error instanceof Unshared) return undefined
      throw error
    }
  }

  /** Whether a value would lose anything. */
  loses(value: unknown, decision: Decision): boolean {
    const before = this.#losses.length
    this.clean(value, decision)
    return this.#losses.splice(before).length > 0
  }

  /** Cleans an input or a request. Fields without a decision are dropped. */
  member(value: Json, kind: Parameters<typeof decisionsOf>[0]): Json {
    const tag = kind === "input" ? "type" : "op"
    const decisions = decisionsOf(kind, value[tag])
    if (decisions === undefined) throw new Unshared()
    return this.#object(value, (field) => (field === tag ? "plain" : (own(decisions, field) ?? "omitted")))
  }

  clean(value: unknown, decision: Decision): unknown {
    if (value === undefined || decision === "omitted") return undefined
    if (decision === "unshared") throw new Unshared()
    if (!isObject(value) && typeof value !== "string") return value
    if (decision === "setting" || decision === "lookup") return this.#setting(value, decision)
    if (decision === "command" && Array.isArray(value)) return this.#command(value.map(String))
    if (Array.isArray(value)) return value.map((item) => this.clean(item, decision))
    if (typeof decision === "string")
      return isObject(value) ? this.#map(value, decision) : this.#string(value, decision)
    if (isGoType(decision)) return this.#ofApi(value, decision)
    if (!isObject(value)) return this.#setting(value)
    return this.#object(value, (field) => own(decision, field) ?? decision["*"] ?? "setting")
  }

  #object(value: Json, decisionOf: (field: string) => Decision): Json {
    const fields = Object.entries(value).map(([field, one]) => [field, this.clean(one, decisionOf(field))])
    return Object.fromEntries(fields.filter(([, one]) => one !== undefined))
  }

  #ofApi(value: Json | string, type: GoType<unknown>): unknown {
    const { name, shape } = type
    if (shape.of === "list") return this.#ofApi(value, shape.item)
    if (shape.of === "words" && shape.words.includes(String(value))) return value
    if (shape.of !== "struct" || !isObject(value)) return this.#setting(value)

    const before = this.#losses.length
    const cleaned = this.#object(value, (field) => {
      const member = own(shape.members, field)
      if (member === undefined) return "omitted"
      if (name === "mount.Mount" && field === "Source" && value.Type === "volume") return "name"
      const isPlainList = member.shape.of === "list" && member.shape.item.shape.of !== "struct"
      return own(apiMembers[name], field) ?? own(apiMembers["*"], field) ?? (isPlainList ? "setting" : member)
    })
    if (name === "swarm.TaskSpec") this.#taskLosses = this.#losses.slice(before)
    if (name !== "swarm.ServiceSpec") return cleaned
    return this.#revise(cleaned as unknown as ServiceSpec, value as unknown as ServiceSpec, this.#taskLosses)
  }

  #map(value: Json, rule: Rule): unknown {
    if (rule === "request" || rule === "engineRequest") return this.member(value, rule)
    const entries = Object.entries(value).map(([key, one]) => {
      if (rule === "labels") return this.#label(key, String(one))
      if (rule === "archive" && key === "upload") return [key, this.clean(one, "marked")]
      return [rule === "name" ? key : this.#string(key, "path"), this.clean(one, rule)]
    })
    return Object.fromEntries(entries)
  }

  #string(text: string, rule: Rule): string {
    switch (rule) {
      case "plain":
        return text
      case "name":
        this.names.add(text)
        return text
      case "reference":
        return this.names.has(text) || this.names.has(text.replace(/^sha256:/, "")) ? text : this.#string(text, "path")
      case "image":
        if (/^[0-9a-f]{64}$/.test(text) || imageReferenceError(text) === undefined) return this.#string(text, "name")
        // In capitals, the marker is refused too.
        return this.#texts.keeps(text) ? text : this.#lose(text).toUpperCase()
      case "word":
        return fixedWords.has(text) || signalNumber(text) !== undefined ? text : this.#value(text)
      case "path":
        return this.#texts.keeps(text) ? text : `${text.startsWith("/") ? "/" : ""}${this.#lose(text)}`
      case "variable": {
        const [, name, value = ""] = /^([\w.-]+)=(.*)$/s.exec(text) ?? []
        // Without a value, the name may be the last line of a key in an env file, with its padding.
        if (name === undefined || /^=*$/.test(value)) return this.#value(text)
        return this.#texts.keeps(text) ? text : `${name}=${this.#lose(value)}`
      }
      case "config":
      case "secret": {
        const content = Buffer.from(text, "base64").toString()
        return text === "" || (rule === "config" && this.#texts.keeps(content)) ? text : base64(this.#lose(content))
      }
      case "archive":
        return this.#archive(text)
      case "login":
        return text === "" || text === noLogin ? text : encodeAuth({ password: this.#texts.markerOf(text) })
      case "key":
        return /^(|SWMTKN-worker|SWMTKN-manager|SWMKEY)$/.test(text) ? text : this.#lose(text)
      case "marked":
        return this.#texts.markerOf(text)
      case "stream":
        return ""
      default:
        return this.#value(text)
    }
  }

  #value(text: string): string {
    return this.#texts.keeps(text) ? text : this.#lose(text)
  }

  #lose(text: string): string {
    const marker = this.#texts.markerOf(text)
    this.#losses.push(marker)
    return marker
  }

  #setting(value: unknown, rule: "setting" | "lookup" = "setting"): unknown {
    const strings = stringsIn(value)
    if (strings.every((text) => this.#texts.keeps(text))) return value
    if (isBlank(value)) return Array.isArray(value) ? [] : {}
    // The strings are sorted, because a client and a manager write the members of a spec in different orders.
    this.#lose(strings.toSorted().join("\n"))
    return rule === "lookup" ? {} : undefined
  }

  #command(words: ReadonlyArray<string>): ReadonlyArray<string> {
    const start = checkKind.test(words[0] ?? "") ? 1 : 0
    const command = words.slice(start).join(" ")
    if (command === "NONE" || this.#texts.keeps(command)) return words
    return [...words.slice(0, start), this.#lose(JSON.stringify(words.slice(start)))]
  }

  /** Cleans a label. No program reads labels, so what they lose is not among the `losses`. */
  #label(key: string, value: string): readonly [string, string] {
    const texts = this.#texts
    if (hashLabels.has(key)) return [key, texts.markerOf(value)]
    if (key === "com.docker.stack.image") return [key, this.#string(value, "image")]
    if (keptLabels.has(key) || texts.keeps(`${key}=${value}`)) return [key, value]
    const known = userLabelOf(key)
    if (known === undefined) return [texts.markerOf(key), texts.markerOf(value)]

    // The path after a label's name gets the same marker as the target of its mount.
    const suffix = key.slice(known.name.length)
    const name = texts.keeps(suffix)
      ? key
      : `${known.name}${suffix.startsWith("/") ? "/" : ""}${texts.markerOf(suffix)}`
    return [name, known.values.accepts(value) ? value : texts.markerOf(value)]
  }

  #archive(text: string): string {
    const entries = unpack(Buffer.from(text, "base64"))
    const kept = entries.filter(([path, entry]) => {
      const content = entry.type === "file" ? entry.data : entry.type === "symlink" ? entry.target : ""
      return [...path.split("/"), content].every((bytes) => this.#texts.keeps(textOf(bytes)))
    })
    if (kept.length < entries.length) this.#lose(text)
    // Packing the entries again also drops what only their headers had, such as the names of owners.
    return kept.length === entries.length && this.#texts.keeps(text) ? text : pack(kept).toString("base64")
  }
}
