/** How many batches of archives are transferred at the same time. Small ones mostly wait for their node. */
const transfers_max = 4

/** Calls `act` for each batch, several at a time. It starts no more once `signal` has aborted. `act` must not reject. */
export async function forEachBatch<A>(
  batches: ReadonlyArray<A>,
  signal: AbortSignal,
  act: (batch: A) => Promise<void>,
): Promise<void> {
  const queue = batches.values()
  async function work(): Promise<void> {
    for (const batch of queue) if (!signal.aborted) await act(batch)
  }
  await Promise.all(Array.from({ length: transfers_max }, work))
}
