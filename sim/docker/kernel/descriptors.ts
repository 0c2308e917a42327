import type { OpenFile } from "./open-file.ts"

/** The open files of a process by their descriptors. The table holds each file until another one takes its place. */
export class DescriptorTable extends Map<number, OpenFile> {
  readonly #saved: Array<DescriptorTable> = []

  override set(fd: number, file: OpenFile): this {
    // The new file is retained first, because it may be the same as the file that it replaces.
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

  /** Saves the current files, until `restore` or `forget`. */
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

  /** Keeps the current files, and closes those that were saved last. */
  forget(): void {
    this.#saved.pop()?.clear()
  }

  /** Calls `forget` until no saved file is left. */
  forgetAll(): void {
    while (this.#saved.length > 0) this.forget()
  }
}
