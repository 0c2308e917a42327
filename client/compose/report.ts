import type { Caller } from "../caller.ts"

/** Prints a warning like docker's logger when stderr is not a terminal. */
export const warn = (caller: Pick<Caller, "err" | "now">, warnings: ReadonlyArray<string>): void => {
  const time = `${new Date(caller.now()).toISOString().slice(0, 19)}Z`
  for (const warning of warnings) caller.err(`time="${time}" level=warning msg=${JSON.stringify(warning)}\n`)
}

/** Prints which files were used. */
export const sayRead = (
  caller: Pick<Caller, "err">,
  files: ReadonlyArray<string>,
  envFiles: ReadonlyArray<string>,
): void => {
  const environment = envFiles.length === 0 ? "" : `; environment from ${envFiles.join(", ")}`
  caller.err(`read ${files.join(", ")}${environment}\n`)
}
