const remembered_max = 100

/** Sets the value of a key, and forgets that of the oldest one when there are too many. */
export function remember<A>(values: Map<string, A>, key: string, value: A): void {
  values.set(key, value)
  const [oldest] = values.keys()
  if (values.size > remembered_max && oldest !== undefined) values.delete(oldest)
}
