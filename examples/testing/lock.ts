import { defineMachine } from "drydock/raft"

export interface LockState {
  readonly holder: string | null
  /** Grows with every grant, so that a resource can refuse a holder that has been replaced. */
  readonly token: number
}

const initial: LockState = { holder: null, token: 0 }

/** A lock with fencing tokens. */
export const lock = defineMachine({
  initial,
  commands: {
    /** Returns the token, or null if the lock is taken. */
    acquire(state, who: string) {
      if (state.holder !== null) return [state, null]
      const token = state.token + 1
      return [{ holder: who, token }, token]
    },
    /** Returns whether the caller held the lock. */
    release(state, who: string) {
      if (state.holder !== who) return [state, false]
      return [{ ...state, holder: null }, true]
    },
  },
  queries: {
    holder: (state) => state.holder,
  },
})
