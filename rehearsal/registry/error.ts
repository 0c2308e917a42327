/** Why an image could not be looked up, in words for the user. */
export class RegistryError extends Error {
  override readonly name = "RegistryError"
}
