import fc from "fast-check"

// On CI a commit passes or fails whenever it is run. Elsewhere, properties without a seed of their own try new values each time.
if (process.env.CI === "true") fc.configureGlobal({ seed: 1 })
