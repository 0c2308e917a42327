/** `.ci/run` plays these, and each planted bug has to show in one of them. */
export const gateSeeds = [...Array.from({ length: 32 }, (_, index) => index + 1), 105, 249, 293]
