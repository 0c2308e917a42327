/**
 * Limits on a template's size and work. Go's are far higher or absent, but managers run templates on their only thread.
 */
export const templateLimits = {
  /** Nested parentheses, blocks and template calls. Well below what overflows JavaScript's stack. */
  depth: 300,
  /** Arguments of one function. */
  args: 10_000,
  /** Variables in scope. Finding one is a linear search. */
  variables: 1_000,
  /** Nodes and values that one run evaluates. */
  steps: 1_000_000,
  /** Characters that one run produces, in its output and in the results of functions. */
  chars: 32 * 1024 * 1024,
} as const
