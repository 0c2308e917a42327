import type { Plugin } from "vite"

export function licencesOf(files: ReadonlyArray<string>): string
export function pageLicences(): Record<"collect" | "emit", Plugin>
