import { bytesOf } from "../../../core/files/bytes.ts"

/** What the sender allows a link to have besides the listed fields. */
export interface Allowance {
  /** The texts that everybody has, because the page's examples and lessons ship them. */
  readonly shipped?: ReadonlySet<string> | undefined
  /** Whether the sender has chosen "Include my values". */
  readonly includesValues?: boolean | undefined
}

/** The shortest line of a secret that is recognised without its other lines. */
const line_min = 8

/** Matches a join token or an unlock key, also one that the swarm has replaced since. */
const swarmKey = /SWM(TKN|KEY)-\d-/

/** A secret as it is written in a shell's quotes, JSON, a compose file, a URL, a header, or a stream of bytes. */
const spellingsOf = (secret: string): ReadonlyArray<string> => [
  secret,
  secret.replaceAll("'", "'\\''"),
  secret.replaceAll("'", "''"),
  JSON.stringify(secret).slice(1, -1),
  secret.replaceAll("$", "$$$$"),
  encodeURIComponent(Buffer.from(secret).toString()),
  Buffer.from(secret).toString("base64").replace(/=+$/, ""),
  bytesOf(secret),
]

/** Decides whether a link keeps a text outside the listed fields. A text is kept or dropped whole. */
export class Texts {
  readonly #allowance: Allowance
  readonly #secrets: ReadonlyArray<string>
  readonly #spellings: ReadonlyArray<string>
  readonly #markers = new Map<string, string>()

  /** No text that contains one of the `secrets` is kept, unless the page ships that text. */
  constructor(allowance: Allowance, secrets: ReadonlyArray<string> = []) {
    this.#allowance = allowance
    this.#secrets = secrets
    const lines = secrets.flatMap((secret) => secret.split("\n")).filter((line) => line.trim().length >= line_min)
    const parts = [...secrets, ...lines].map((text) => text.trim()).filter((text) => text !== "")
    this.#spellings = [...new Set(parts.flatMap(spellingsOf))]
  }

  /** The same decisions, with markers that count from 1 again. */
  withOwnMarkers(): Texts {
    return new Texts(this.#allowance, this.#secrets)
  }

  keeps(text: string): boolean {
    const { shipped, includesValues = false } = this.#allowance
    if (text === "" || shipped?.has(text)) return true
    return includesValues && !swarmKey.test(text) && !this.#spellings.some((secret) => text.includes(secret))
  }

  /** The marker of a dropped text. Its number says only which texts are equal. */
  markerOf(text: string): string {
    const marker = this.#markers.get(text) ?? `hidden-${this.#markers.size + 1}`
    this.#markers.set(text, marker)
    return marker
  }
}
