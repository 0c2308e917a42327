/** A page keeps no recordings of the tests that it tries. */
export const savesFailures = (): boolean => false

export function saveFile(): never {
  throw new Error("a page cannot save a recording")
}
