import type { OpenFile } from "./open-file.ts"

/** The open files of a process by their descriptors. It holds each of them until another one takes its place. */
export class DescriptorTable extends Map<number, OpenFile> {
  readonly #saved: Array<DescriptorTable> = []

  override set(fd: number, file: OpenFile): this {
    // First, as it may be the same one.
    file.retain()
    this.get(fd)?.release()
    return super.set(fd, file)
  }

  override delete(fd: number): boolean {
    this.get(fd)?.release()
    return super.delete(fd)
  }

  override clear(): void {
    for (const file of this.values()) file.release()
    super.clear()
  }

  /** Keeps the present files, until `restore` or `forget`. */
  save(): void {
    this.#saved.push(new DescriptorTable(this))
  }

  restore(): void {
    const saved = this.#saved.pop()
    if (saved === undefined) return
    this.clear()
    for (const [fd, file] of saved) this.set(fd, file)
    saved.clear()
  }

  /** The present files stay; those that were saved last are closed. */
  forget(): void {
    this.#saved.pop()?.clear()
  }

  /** The same for all that were ever saved. */
  forgetAll(): void {
    while (this.#saved.length > 0) this.forget()
  }
}
