export type WithoutNulls<A> = A extends null ? never : A extends object ? { [K in keyof A]: WithoutNulls<A[K]> } : A

/** A copy of a response without its nulls, which Docker's API uses for many absent values. */
export const withoutNulls = <A>(json: A): WithoutNulls<A> =>
  JSON.parse(JSON.stringify(json), (_, value) => value ?? undefined)
