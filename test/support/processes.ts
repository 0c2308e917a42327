import { type ExecFileOptions, execFile } from "node:child_process"
import { existsSync } from "node:fs"
import { fileURLToPath } from "node:url"
import { expect } from "vitest"

/** The compiled program. */
export const main = fileURLToPath(new URL("../../dist/cli/main.js", import.meta.url))

export function mustBeBuilt(): void {
  if (!existsSync(main)) throw new Error("not built: node tools/build.mjs")
}

export interface Ended {
  /** The exit status, or -1 if the program did not start or a signal ended it. */
  readonly status: number
  readonly stdout: string
  readonly stderr: string
}

type Options = Omit<ExecFileOptions, "encoding"> & { readonly input?: string | undefined }

/** Runs a program to its end. The test's own servers go on answering meanwhile. */
export function runProgram(command: string, args: ReadonlyArray<string>, options: Options = {}): Promise<Ended> {
  return new Promise((resolve) => {
    const child = execFile(command, args, { maxBuffer: 2 ** 26, ...options }, (error, stdout, stderr) => {
      const failure = typeof error?.code === "number" ? error.code : -1
      resolve({ status: error ? failure : 0, stdout, stderr })
    })
    // A program may end without reading its input.
    child.stdin?.on("error", () => {}).end(options.input)
  })
}

/** Runs the compiled `drydock` to its end. */
export function runDrydock(args: ReadonlyArray<string>, options: Options = {}): Promise<Ended> {
  return runProgram(process.execPath, [main, ...args], options)
}

/** What a program that must succeed has printed. */
export function succeeded({ status, stdout, stderr }: Ended): string {
  expect(status, stdout + stderr).toBe(0)
  return stdout + stderr
}
