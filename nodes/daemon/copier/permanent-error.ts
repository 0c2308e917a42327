/** An error with which another attempt of the move would fail too. */
export class PermanentError extends Error {
  override readonly name = "PermanentError"
}
