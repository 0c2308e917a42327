import { defineMachine } from "../../../raft/index.ts"

export const counter = defineMachine({
  initial: 0,
  commands: {
    add: (count, more: number) => [count + more, count + more],
    reset: () => [0, undefined],
    refuse(): [number, never] {
      throw new Error("not today")
    },
  },
  queries: { count: (count) => count },
})
