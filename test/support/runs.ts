/** Set by `.ci/run full`. */
export const hasAllSeeds = process.env.DRYDOCK_ALL_SEEDS === "1"

/** Number of random runs of a test: `all` in `.ci/run full` and a fifth elsewhere, unless DRYDOCK_SEEDS sets it. */
export const randomRuns = (all: number): number =>
  Number(process.env.DRYDOCK_SEEDS ?? (hasAllSeeds ? all : Math.ceil(all / 5)))
