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

/**
 * The folder in which a copy is received, before it is installed as a volume. It is not a volume yet, so that `volume
 * prune` does not remove it.
 */
export class IncomingFolder {
  readonly path: string
  /** The folder that becomes the volume's data. */
  readonly data: string
  /**
   * The folder that holds large files until the last pass. They are named by their inode at the source, so that a
   * renamed file is not sent again.
   */
  readonly blocks: string
  /** The path of the manifest file. Only the copy of a project's path has one. */
  readonly manifest: string
  /** The path of the archive with the files that were set aside beside the copy of a project's path. */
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

  /** The seal of the move's attempt with this ID. Undefined if there is none, or a power cut has torn its file. */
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
