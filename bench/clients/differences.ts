/** Tests that pass with a real engine and not with a simulated one, and why. */
export const differences: ReadonlyArray<readonly [tests: RegExp, reason: string]> = [
  [/should set security options/, "security options have no effect"],
  [/#testTimeout/, "a race in the test, which passes in some runs only"],
  [/test_create_plugin/, "plugins are installed, not created"],
  [/#checkAuth should fail/, "registries outside the simulation take every password"],
  [
    /#constructors should (use specific cert|not send Promise)/,
    "the test needs a Unix socket, and a simulated host has a port",
  ],
]
