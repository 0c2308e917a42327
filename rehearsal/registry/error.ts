/** Why an image's registry does not tell of it, in words for its owner. */
export class RegistryError extends Error {
  override readonly name = "RegistryError"
}
