/** Docker's API says null for much that is not there. */
export const withoutNulls = (json: unknown): unknown =>
  JSON.parse(JSON.stringify(json), (_, value) => value ?? undefined)
