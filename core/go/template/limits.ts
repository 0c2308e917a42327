/**
 * Limits on a template's size and work. Go's are far higher or absent, but managers run templates on their only thread.
 */
export const templateLimits = {
  /**
   * The deepest nesting of parentheses, blocks and template calls. It is well below what overflows JavaScript's stack.
   */
  depth: 300,
  /** The most arguments of one function call. */
  args: 10_000,
  /** The most variables in scope. Finding one is a linear search. */
  variables: 1_000,
  /** The most nodes and values that one run evaluates. */
  steps: 1_000_000,
  /** The most characters that one run produces, in its output and in the results of functions. */
  chars: 32 * 1024 * 1024,
} as const
