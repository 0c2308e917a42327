/** Tests that pass with a real engine and not with a simulated one, and why. docs/containers.md lists the reasons. */
export const differences: ReadonlyArray<readonly [tests: RegExp, reason: string]> = []
