import { defineMachine } from "@drydock/raft"

const initial: Readonly<Record<string, string>> = {}

/** A replicated map. */
export const kv = defineMachine({
  initial,
  commands: {
    put: (values, key: string, value: string) => [{ ...values, [key]: value }, undefined],
  },
  queries: {
    get: (values, key: string) => (Object.hasOwn(values, key) ? values[key] : undefined),
  },
})
