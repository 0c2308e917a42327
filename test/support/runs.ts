/** Set by the tier "seeds", which runs each test file that imports this module. */
export const hasAllSeeds = process.env.DRYDOCK_ALL_SEEDS === "1"

/** Number of random runs of a test: `all` in the tier "seeds" and a fifth elsewhere, unless DRYDOCK_SEEDS sets it. */
export const randomRuns = (all: number): number =>
  Number(process.env.DRYDOCK_SEEDS ?? (hasAllSeeds ? all : Math.ceil(all / 5)))
