/** The error in the stream of a pull, push, build or load. `error` is the older form, which Docker 29 leaves out. */
export interface StreamFailure {
  readonly error?: string
  readonly errorDetail?: { readonly message?: string; readonly code?: number }
}

export const streamError = ({ errorDetail, error }: StreamFailure): string | undefined => errorDetail?.message ?? error
