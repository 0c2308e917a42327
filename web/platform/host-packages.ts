import type { PackageSource } from "../../sim/programs/runtimes/npm/resolver.ts"

/** A page cannot read the packages of the computer that it is shown on. */
export const hostPackages = async (): Promise<PackageSource> => () => new Map()

export const installedPackages = hostPackages
