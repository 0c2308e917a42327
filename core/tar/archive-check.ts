import { textOf } from "../files/bytes.ts"
import { createHash } from "../platform/crypto.ts"
import { hasRightChecksum, headerNumber, headerPath, headerText } from "./tar-header.ts"
import { block, path_max } from "./tar-reader.ts"
import { checksumBlock, factsIn } from "./volume-archive.ts"

/** The largest extension header, which carries long names or extended attributes. */
const extension_bytes_max = 2 ** 20

/** What the next blocks are. A "sparse map" continues a header in GNU's old format. */
type Expected = "header" | "sparse map" | "padding" | "nothing" | { readonly kind: string; readonly size: number }

const padded = (size: number): number => Math.ceil(size / block) * block
const namesOf = (path: string): Array<string> => path.split("/").filter((name) => name !== "" && name !== ".")
const quoted = (path: string): string => JSON.stringify(textOf(path.slice(0, 200)))

/**
 * Checks a tar archive of any size as it streams by: it must be complete, and all of it must stay within the folder
 * that it is unpacked to. Tar and tar-stream both accept an archive that was cut between two files.
 */
export class ArchiveCheck {
  readonly #hash = createHash("sha256")
  readonly #symlinks = new Set<string>()
  /** What extended headers have said about the next entry. */
  readonly #extended = new Map<string, string>()
  #expected: Expected = "header"
  #collected: Buffer = Buffer.alloc(0)
  /** Bytes of a file's content that are still to come. */
  #content = 0
  #hasBegun = false
  #hasChecksum = false
  #error: string | undefined

  /** Checks the next bytes. Returns what is wrong with the archive so far, if anything. */
  push(chunk: Uint8Array): string | undefined {
    for (let rest = chunk; rest.length > 0 && this.#error === undefined; ) rest = rest.subarray(this.#take(rest))
    return this.#error
  }

  /** Returns what is wrong with an archive that ends here. */
  end(): string | undefined {
    const isWhole = this.#expected === (this.#hasChecksum ? "nothing" : "padding")
    if (this.#error !== undefined || isWhole) return this.#error
    return this.#hasBegun ? "it is incomplete" : notAnArchive
  }

  /** Consumes the start of the bytes, and returns how many it has used. */
  #take(bytes: Uint8Array): number {
    if (this.#content > 0 && this.#expected === "header") {
      const content = bytes.subarray(0, this.#content)
      if (this.#hasChecksum) this.#hash.update(content)
      this.#content -= content.length
      return content.length
    }

    const wanted = typeof this.#expected === "object" ? padded(this.#expected.size) : block
    const part = bytes.subarray(0, wanted - this.#collected.length)
    this.#collected = Buffer.concat([this.#collected, part])
    if (this.#collected.length === wanted) {
      this.#error = this.#read(this.#collected)
      this.#collected = Buffer.alloc(0)
    }
    return part.length
  }

  #read(blocks: Buffer): string | undefined {
    const expected = this.#expected
    const isBlank = blocks.every((byte) => byte === 0)
    if (expected === "nothing") return isBlank ? undefined : afterEnd
    if (expected === "padding" && !isBlank) {
      this.#expected = "nothing"
      if (!this.#hasChecksum) return afterEnd
      return blocks.equals(checksumBlock(this.#hash.digest("hex"))) ? undefined : "it is damaged: its checksum is wrong"
    }

    this.#hash.update(blocks)
    if (typeof expected === "object")
      return this.#readExtension(expected.kind, blocks.toString("latin1", 0, expected.size))
    if (expected === "sparse map") this.#expected = blocks[504] ? "sparse map" : "header"
    // Blank blocks count as padding only after an entry: a file of zeros is what a crash leaves, and must not empty a
    // volume.
    else if (isBlank && this.#hasBegun) this.#expected = "padding"
    else return this.#readHeader(blocks)
    return undefined
  }

  #readHeader(header: Buffer): string | undefined {
    const kind = headerText(header, 156, 1) || "0"
    const isExtension = "xgLK".includes(kind)
    const size = Number((isExtension ? undefined : this.#extended.get("size")) ?? headerNumber(header, 124, 12))
    if (!hasRightChecksum(header) || !Number.isSafeInteger(size) || size < 0)
      return this.#hasBegun ? badHeader : notAnArchive
    this.#hasBegun = true
    if (isExtension) {
      this.#expected = { kind, size }
      return size > extension_bytes_max ? badHeader : undefined
    }

    const path = this.#extended.get("GNU.sparse.name") ?? this.#extended.get("path") ?? headerPath(header)
    const target = this.#extended.get("linkpath") ?? headerText(header, 157, 100)
    this.#extended.clear()
    if (!"012567S".includes(kind)) return `${quoted(path)} is a device, or of an unknown type`
    if (this.#leadsOutside(path) || (kind === "1" && this.#leadsOutside(target)))
      return `${quoted(path)} leads outside the volume`

    if (kind === "2") this.#symlinks.add(namesOf(path).join("/"))
    if (kind === "S" && header[482]) this.#expected = "sparse map"
    this.#content = "07S".includes(kind) ? padded(size) : 0
    return undefined
  }

  #readExtension(kind: string, text: string): string | undefined {
    this.#expected = "header"
    if (kind === "g") this.#hasChecksum ||= factsIn(text) !== undefined
    else if (kind === "x") return this.#readRecords(text)
    else this.#extended.set(kind === "L" ? "path" : "linkpath", text.replace(/\0.*/s, ""))
    return undefined
  }

  /** Reads the records of a pax header. Each is "LENGTH KEY=VALUE\n". */
  #readRecords(text: string): string | undefined {
    for (let rest = text; rest !== ""; ) {
      const [head = "", length = "0", key = ""] = /^(\d+) ([^=]+)=/.exec(rest) ?? []
      if (Number(length) <= head.length) return badHeader
      this.#extended.set(key, rest.slice(head.length, Number(length) - 1))
      rest = rest.slice(Number(length))
    }
    return undefined
  }

  /**
   * Whether a path would be unpacked outside the folder. A symbolic link may point anywhere, as long as nothing is
   * unpacked through it.
   */
  #leadsOutside(path: string): boolean {
    const names = namesOf(path)
    if (path.startsWith("/") || names.includes("..") || path.length > path_max) return true
    return names.some((_, depth) => this.#symlinks.has(names.slice(0, depth).join("/")))
  }
}

const notAnArchive = "it is not a tar archive. If it is compressed, decompress it first"
const badHeader = "it is damaged: a header is invalid"
const afterEnd = "it is damaged: there is data after its end"
