const names =
  "HUP INT QUIT ILL TRAP ABRT BUS FPE KILL USR1 SEGV USR2 PIPE ALRM TERM STKFLT CHLD CONT STOP TSTP TTIN TTOU URG XCPU XFSZ VTALRM PROF WINCH IO PWR SYS".split(
    " ",
  )

/** Linux's signals by number; the first is 1. */
export const signalNames: ReadonlyArray<string> = names

/** The number of "TERM", "SIGTERM", "term", "SIGRTMIN+3" or "15". Undefined if it is not a signal. */
export function signalNumber(signal: string): number | undefined {
  if (/^\d+$/.test(signal)) return Number(signal) <= 64 ? Number(signal) : undefined
  const [, end, distance = "0"] = /^(?:SIG)?RTM(IN|AX)([+-]\d+)?$/i.exec(signal) ?? []
  if (end) return (end.toUpperCase() === "IN" ? 34 : 64) + Number(distance)
  const index = names.indexOf(signal.toUpperCase().replace(/^SIG/, ""))
  return index < 0 ? undefined : index + 1
}

export const signals = {
  HUP: 1,
  INT: 2,
  QUIT: 3,
  KILL: 9,
  PIPE: 13,
  TERM: 15,
  CHLD: 17,
  CONT: 18,
  STOP: 19,
  TSTP: 20,
} as const

/** What a signal does to a process that neither catches nor ignores it. */
export function defaultAction(signal: number): "end" | "ignore" | "stop" | "continue" {
  if (signal === signals.CONT) return "continue"
  if (signal >= signals.STOP && signal <= 22) return "stop"
  return signal === signals.CHLD || signal === 23 || signal === 28 ? "ignore" : "end"
}
