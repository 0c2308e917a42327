import type { Validate } from "../../compose/schema/compile.ts"
import type * as Dockerfile from "../../sim/machine/api/build/dockerfile.ts"
import type * as EngineRoutes from "../../sim/machine/api/routes.ts"
import type * as ImageContents from "../../sim/machine/images/contents.ts"
import type * as Programs from "../../sim/machine/tools/programs.ts"

/** Large modules that the first picture and the example's stack do without. */
export interface Later {
  /** What containers run that do more than serve. */
  readonly programs: typeof Programs
  readonly imageContents: typeof ImageContents
  readonly dockerfile: typeof Dockerfile
  readonly engineRoutes: typeof EngineRoutes
  /** By the name of the file that the build has made. */
  readonly validatorOf: (name: string) => Validate
}

let loaded: Later | undefined
let loading: Promise<void> | undefined

async function load(): Promise<void> {
  const [programs, imageContents, dockerfile, engineRoutes, { validatorOf }] = await Promise.all([
    import("../../sim/machine/tools/programs.ts"),
    import("../../sim/machine/images/contents.ts"),
    import("../../sim/machine/api/build/dockerfile.ts"),
    import("../../sim/machine/api/routes.ts"),
    import("./schemas.ts"),
  ])
  loaded = { programs, imageContents, dockerfile, engineRoutes, validatorOf }
}

/** Whoever does anything but begin has to wait for this. */
export const loadRest = (): Promise<void> => {
  loading ??= load()
  return loading
}

export const isLoaded = (): boolean => loaded !== undefined

export function later(): Later {
  if (loaded === undefined) throw new Error("this part of the page is not loaded yet")
  return loaded
}
