/** Drydock's version. A test checks that `package.json` has the same. */
export const drydockVersion = "0.16.0"
