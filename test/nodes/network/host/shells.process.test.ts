import * as Effect from "effect/Effect"
import fc from "fast-check"
import { expect, it, onTestFinished, vi } from "vitest"
import { hostCommand, unlessExited } from "../../../../nodes/network/driver/commands.ts"
import { type ProgramResult, runProgram } from "../../../../nodes/network/host/shells.ts"
import { eventually } from "../../../support/eventually.ts"

const run = (words: ReadonlyArray<string>, input = ""): Promise<ProgramResult> =>
  new Promise((resolve) => runProgram(words, input, resolve))
const shellPid = async (): Promise<number> => Number((await run(["sh", "-c", "echo $PPID"])).stdout)

function isAlive(pid: number): boolean {
  try {
    return process.kill(pid, 0)
  } catch {
    return false
  }
}

it("arguments, input, both outputs and the status pass unchanged", async () => {
  const text = fc.string({ unit: fc.constantFrom(..."'\"\\\n$`%}; -é🐳a") })
  const passes = fc.asyncProperty(text, text, fc.nat(255), async (stdout, stderr, status) => {
    const result = await run(["sh", "-c", `cat; printf %s "$1" >&2; exit ${status}`, "sh", stderr], stdout)
    expect(result).toEqual({ status, stdout, stderr })
  })
  await fc.assert(passes, { numRuns: 30 })
})

it("one shell runs one program after another, also if they are missing or leave their input unread", async () => {
  const first = await shellPid()
  expect(await run(["/no/such/program"])).toMatchObject({ status: 127 })
  expect(await run(["true"], "exit\n".repeat(100_000))).toEqual({ status: 0, stdout: "", stderr: "" })
  expect(await shellPid()).toBe(first)
})

it("a program fails if its shell is killed, and the next gets another", async () => {
  expect(await run(["sh", "-c", "kill $PPID"])).toMatchObject({ stderr: "its shell exited with SIGTERM" })
  expect(await run(["true"])).toMatchObject({ status: 0 })
})

it.runIf(process.platform === "linux")(
  "rules that the kernel refuses are not taken for an exited container",
  async () => {
    const refusal = "echo 'Error: Could not process rule: No such file or directory' >&2; exit 1"
    const apply = (place = {}) =>
      Effect.runPromise(Effect.catch(hostCommand("sh", ["-c", refusal], place), unlessExited))
    await expect(apply()).rejects.toThrow("Could not process rule")
    await expect(apply({ pid: 2 ** 30 })).resolves.toBeUndefined()
  },
)

it("four idle shells stay, and the others exit without what they have started in the background", async () => {
  vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout"] })
  onTestFinished(() => void vi.useRealTimers())
  const script = "sleep 200 >/dev/null 2>&1 & echo $PPID $!"
  const results = await Promise.all(Array.from({ length: 7 }, () => run(["sh", "-c", script])))
  const pidsAt = (index: number) => results.map(({ stdout }) => Number(stdout.split(" ")[index]))
  onTestFinished(() => {
    for (const pid of pidsAt(1)) process.kill(pid)
  })
  vi.advanceTimersByTime(60_000)
  vi.useRealTimers()

  await eventually("three have exited", () => expect(pidsAt(0).filter(isAlive)).toHaveLength(4))
  expect(pidsAt(1).filter(isAlive)).toHaveLength(7)
})

it("a cancelled program ends with its shell, and has no result", async () => {
  const pid = await shellPid()
  const done = vi.fn()
  runProgram(["sleep", "200"], "", done)()
  await eventually("the shell has exited", () => expect(() => process.kill(pid, 0)).toThrow("ESRCH"))
  expect(done).not.toHaveBeenCalled()
})
