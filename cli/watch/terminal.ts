import type { Size } from "./picture.ts"

/** Escape sequences (ECMA-48, and xterm's private modes) of a full-screen program. */
const csi = "\u001b["

/** Switches to the alternate screen and clears it, without cursor and line wrapping. */
export const enterScreen = `${csi}?1049h${csi}?25l${csi}?7l${csi}2J${csi}H`

/** Turns on reports of clicks and the wheel (1000), in the form that works at any width (1006). */
const mouseOn = `${csi}?1000h${csi}?1006h`
const mouseOff = `${csi}?1006l${csi}?1000l`

/** Restores the terminal. */
export const leaveScreen = `${mouseOff}${csi}0m${csi}?7h${csi}?25h${csi}?1049l`

/** `begin` and `end` enclose a frame. Terminals with synchronized output show it at once, and others ignore them. */
const begin = `${csi}?2026h`
const end = `${csi}?2026l`

/**
 * Terminal output that turns the screen `previous` into `next`, writing only changed lines; "" if nothing changed.
 * Without `previous`, clears the screen first. Lines are erased before they are written, because erasing after a full
 * line would delete its last cell.
 */
export function repaint(previous: ReadonlyArray<string> | undefined, next: ReadonlyArray<string>): string {
  const shown = previous ?? []
  const changes: string[] = previous === undefined ? [`${csi}2J`] : []
  for (let i = 0; i < Math.max(shown.length, next.length); i++) {
    const line = next[i] ?? ""
    if (line !== (shown[i] ?? "")) changes.push(`${csi}${i + 1};1H${csi}2K${line}`)
  }
  return changes.length === 0 ? "" : begin + changes.join("") + end
}

/** An output stream such as process.stdout. */
export interface Output {
  readonly columns?: number
  readonly rows?: number
  write(data: string | Uint8Array): unknown
  on(event: string, act: () => void): unknown
  off(event: string, act: () => void): unknown
}

/** A terminal in full-screen mode. */
export interface Terminal {
  readonly size: () => Size
  /** Shows these lines and nothing else. */
  show(lines: ReadonlyArray<string>): void
  /** Turns mouse reports on or off. While they are on, the terminal does not select text with the mouse. */
  useMouse(isOn: boolean): void
  /** Restores the terminal, only at the first call. Nothing is drawn afterwards. */
  leave(): void
}

/** The terminal's size, or 80 by 24 if that is unknown. */
const sizeOf = ({ columns, rows }: Output): Size => ({ columns: columns || 80, rows: rows || 24 })

/**
 * Switches the terminal to full-screen mode until leave() is called or the process exits, so that it is never left
 * without a cursor. Uncaught errors restore it first, so that their message is readable.
 */
export function openScreen(output: Output, onResize: () => void): Terminal {
  let shown: ReadonlyArray<string> | undefined
  let left = false
  const leave = () => {
    if (left) return
    left = true
    output.off("resize", resized)
    process.off("exit", leave)
    process.off("uncaughtExceptionMonitor", leave)
    output.write(leaveScreen)
  }
  const resized = () => {
    shown = undefined
    onResize()
  }
  output.on("resize", resized)
  process.on("exit", leave)
  process.on("uncaughtExceptionMonitor", leave)
  output.write(enterScreen)
  return {
    size: () => sizeOf(output),
    show(lines) {
      if (left) return
      const changes = repaint(shown, lines)
      shown = lines
      if (changes !== "") output.write(changes)
    },
    useMouse(isOn) {
      if (!left) output.write(isOn ? mouseOn : mouseOff)
    },
    leave,
  }
}
