/** Number of random runs of a test: DRYDOCK_SEEDS, or a fifth of `all`, and two fifths on CI (CI=true). */
export const randomRuns = (all: number): number =>
  Number(process.env.DRYDOCK_SEEDS ?? Math.ceil((all * (process.env.CI === "true" ? 2 : 1)) / 5))
