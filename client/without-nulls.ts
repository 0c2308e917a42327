export type WithoutNulls<A> = A extends null ? never : A extends object ? { [K in keyof A]: WithoutNulls<A[K]> } : A

/** Docker's API says null for much that is not there. */
export const withoutNulls = <A>(json: A): WithoutNulls<A> =>
  JSON.parse(JSON.stringify(json), (_, value) => value ?? undefined)
