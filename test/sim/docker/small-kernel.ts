import { Random } from "../../../core/random.ts"
import { FileSystem } from "../../../sim/docker/files/file-system.ts"
import { FileTree } from "../../../sim/docker/files/file-tree.ts"
import { contentsOf } from "../../../sim/docker/images/contents.ts"
import { Kernel, type KernelOptions } from "../../../sim/docker/kernel/kernel.ts"
import { type OpenFile, Sink, TextFile } from "../../../sim/docker/kernel/open-file.ts"
import { systemMounts } from "../../../sim/docker/kernel/system-files.ts"
import { knownProgram, unsimulated } from "../../../sim/programs/tools/programs.ts"

export interface Outcome {
  readonly stdout: string
  readonly stderr: string
  /** Undefined: it was still running when its time was over. */
  readonly exitCode: number | undefined
  readonly lasted_ms: number
}

const start = 1_700_000_000_000

export interface SmallOptions extends Partial<KernelOptions> {
  readonly image?: string
  readonly stdin?: string
  readonly within_ms?: number
  readonly directory?: string
}

/** Runs a command line in a container of its own, in virtual time. */
export function runSimulated(
  argv: ReadonlyArray<string>,
  { image = "busybox", stdin = "", within_ms = 86_400_000, directory = "/tmp", ...more }: SmallOptions = {},
): Outcome {
  let exitCode: number | undefined
  let now = start
  const output = { stdout: "", stderr: "" }
  const kernel: Kernel = new Kernel({
    now,
    random: new Random("small"),
    files: new FileSystem(
      [{ path: "/", tree: new FileTree(contentsOf(image).files) }, ...systemMounts(() => kernel)],
      () => now,
    ),
    hostname: "small",
    memory: 8 * 2 ** 30,
    cpus: 4,
    pids: 1_000,
    program: (name) => knownProgram(name) ?? unsimulated,
    network: () => undefined,
    ended: (code) => {
      exitCode = code
    },
    ...more,
  })
  const descriptors = new Map<number, OpenFile>([
    [0, new TextFile(stdin)],
    [
      1,
      new Sink((data) => {
        output.stdout += data
      }),
    ],
    [
      2,
      new Sink((data) => {
        output.stderr += data
      }),
    ],
  ])
  const env = new Map([
    ["PATH", "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"],
    ["HOME", "/root"],
  ])
  const first = kernel.create(undefined, { argv, env, directory, user: { uid: 0, gid: 0 }, descriptors })
  const { program, argv: line } = kernel.load(first, argv)
  first.begin(program(first, line.slice(1)))
  kernel.run(now)
  for (
    let next = kernel.next();
    exitCode === undefined && next !== undefined && next <= start + within_ms;
    next = kernel.next()
  ) {
    now = Math.max(now, next)
    kernel.run(now)
  }
  return { ...output, exitCode, lasted_ms: now - start }
}
