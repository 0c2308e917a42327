/** A process of `docker exec`, with those that it has started. */
export interface ProcessTree {
  readonly argv: ReadonlyArray<string>
  readonly children: Iterable<ProcessTree>
}

/** Matches the name of a shell. A login shell's name starts with a hyphen. */
const shell = /^-?(.*\/)?(sh|ash|bash|dash|zsh|ksh|fish|t?csh)$/

/** Whether a process is a shell that waits for input, or only waits for such a shell, as `su -` does. */
export function isIdleShell({ argv: [program = "", ...args], children }: ProcessTree): boolean {
  const started = [...children]
  if (started.length > 0) return started.every(isIdleShell)
  return shell.test(program) && args.every((arg) => arg.startsWith("-"))
}
