import fs from "node:fs"
import { join } from "node:path"
import * as Option from "effect/Option"
import * as Schema from "effect/Schema"
import { manifestFile } from "../../engine/project-files/manifest.ts"
import { flushFolder } from "../files/flush.ts"
import { writeAndFlush } from "../files/private-file.ts"

/** A record that a copy is complete and on disk. */
const Seal = Schema.Struct({
  /** The ID of the move's attempt. */
  id: Schema.String,
  digest: Schema.String,
  labels: Schema.Record(Schema.String, Schema.String),
  /** Whether source and target have the same engine, so that nothing was copied. */
  isShared: Schema.Boolean,
})
export type Seal = typeof Seal.Type

const decodeSeal = Schema.decodeUnknownOption(Schema.fromJsonString(Seal))

/** The folder of a copy that does not bear its volume's name yet. It is outside the engine's volumes, where `volume prune` would take it. */
export class IncomingFolder {
  readonly path: string
  /** The folder that becomes the volume's data. */
  readonly data: string
  /**
   * The folder that holds large files until the last pass. They are named by their inode at the source, so that a
   * renamed file is not sent again.
   */
  readonly blocks: string
  /** The manifest. Only the copy of a project's path has one. */
  readonly manifest: string
  /** The archive of what is set aside beside such a copy. */
  readonly aside: string
  readonly #seal: string

  constructor(path: string) {
    this.path = path
    this.data = join(path, "data")
    this.blocks = join(path, "blocks")
    this.manifest = join(path, manifestFile)
    this.aside = join(path, "set-aside.tar")
    this.#seal = join(path, "seal.json")
  }

  /** The seal of this attempt. Undefined also for one that a power cut has torn. */
  sealOf(id: string): Seal | undefined {
    if (!fs.existsSync(this.#seal)) return undefined
    const seal = Option.getOrUndefined(decodeSeal(fs.readFileSync(this.#seal, "utf8")))
    return seal?.id === id ? seal : undefined
  }

  async seal(seal: Seal): Promise<void> {
    await writeAndFlush(this.#seal, JSON.stringify(seal), "w")
    await flushFolder(this.path)
  }

  /** Removes the seal, because the copy is about to change. */
  unseal(): void {
    fs.mkdirSync(this.blocks, { recursive: true, mode: 0o700 })
    fs.rmSync(this.#seal, { force: true })
  }
}
