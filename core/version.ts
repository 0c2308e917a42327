/** The release that this source is. `package.json` says the same, which a test checks. */
export const drydockVersion = "0.13.0"
