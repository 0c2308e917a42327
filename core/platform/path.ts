// Paths of the machine that runs this code, as Node has them.
import * as path from "node:path"

/** A path on the user's machine, which may be Windows. A plain string converts to it, and a `ContainerPath` does not. */
export type ClientPath = string & { readonly pathOf?: "client" }

export const isWindows: boolean = path.sep === "\\"

export const basename: (path: ClientPath) => string = path.basename
export const dirname: (path: ClientPath) => ClientPath = path.dirname
export const isAbsolute: (path: ClientPath) => boolean = path.isAbsolute
export const join: (...paths: Array<ClientPath>) => ClientPath = path.join
export const relative: (from: ClientPath, to: ClientPath) => ClientPath = path.relative
export const resolve: (...paths: Array<ClientPath>) => ClientPath = path.resolve
