import { memo } from "preact/compat"
import { useEffect, useLayoutEffect, useRef, useState } from "preact/hooks"
import type { CommandLine } from "./command-line.ts"
import { isUnfinished } from "./continuation.ts"
import { type Line, textOf } from "./screen.ts"

interface TerminalProps {
  readonly commandLine: CommandLine
  /** Of the cluster's clock. */
  readonly isPaused: boolean
  /** Whether a lesson has paused it. */
  readonly isHeld?: boolean
}

/** Makes the next keys go to the prompt. Not on a touch screen, whose keyboard would cover the page. */
export function focusPrompt(): void {
  if (matchMedia("(pointer: coarse)").matches) return
  document.querySelector<HTMLElement>(".prompt textarea")?.focus({ preventScroll: true })
}

/** Whether a key begins a command, although the focus is elsewhere. Space is the page's own key. */
const beginsCommand = ({ key, target, ctrlKey, metaKey, altKey }: KeyboardEvent): boolean =>
  /^[^ ]$/.test(key) &&
  !(ctrlKey || metaKey || altKey) &&
  !(target instanceof Element && target.closest("textarea, select, dialog"))

/** A terminal of ordinary text and an ordinary text field: wrapping, selecting, pasting, input methods and screen readers are the browser's. */
export const Terminal = memo(({ commandLine, isPaused, isHeld }: TerminalProps) => {
  const [, setDrawings] = useState(0)
  const redraw = (): void => setDrawings((count) => count + 1)
  const element = useRef<HTMLDivElement>(null)
  const field = useRef<HTMLTextAreaElement>(null)
  const view = useRef({ frame: 0, isAtEnd: true, id: 0 }).current
  const { exchanges, ahead, isBusy, isReading } = commandLine
  const last = exchanges.at(-1)
  commandLine.onChange = () => {
    cancelAnimationFrame(view.frame)
    // Output waits for the next frame, but the prompt must not stay while a command runs.
    if (commandLine.isBusy === isBusy) view.frame = requestAnimationFrame(redraw)
    else redraw()
  }
  useEffect(() => {
    const listener = (event: KeyboardEvent) => beginsCommand(event) && field.current?.focus()
    addEventListener("keydown", listener)
    return () => removeEventListener("keydown", listener)
  }, [])
  useLayoutEffect(() => {
    const box = element.current
    if (!box) return
    const follow = () => {
      // A character of a fixed-width font is 0.6 em wide.
      const columns = box.clientWidth / (0.61 * Number.parseFloat(getComputedStyle(box).fontSize))
      commandLine.columns = Math.max(40, Math.floor(columns) - 3)
      // A report is read from its beginning.
      const report =
        /^drydock rehearse/.test(last?.line ?? "") && box.querySelector<HTMLElement>(".exchange:last-child")
      if (view.isAtEnd || view.id !== last?.id) box.scrollTop = report ? report.offsetTop : box.scrollHeight
      view.id = last?.id ?? 0
    }
    follow()
    const observer = new ResizeObserver(follow)
    observer.observe(box)
    return () => observer.disconnect()
  })
  return (
    // biome-ignore lint/a11y: a click anywhere goes to the field, which the keyboard reaches by itself
    <div
      class="console"
      ref={element}
      data-busy={isBusy}
      onClick={() => getSelection()?.isCollapsed !== false && field.current?.focus({ preventScroll: true })}
      onScroll={({ currentTarget: { scrollHeight, scrollTop, clientHeight } }) => {
        view.isAtEnd = scrollHeight - scrollTop - clientHeight < 40
      }}
    >
      <div role="log" aria-label="Terminal">
        {exchanges.map(({ id, line, screen: { lines } }) => {
          // A program's prompt stands before the field.
          const hasRest = lines.at(-1)?.length && !(isReading && id === last?.id)
          return (
            <div key={id} class="exchange">
              {line !== undefined && <div class="entered">{line}</div>}
              <div class="printed">
                {(hasRest ? lines : lines.slice(0, -1)).map((one, i) => (
                  <Printed key={i} line={one} />
                ))}
              </div>
            </div>
          )
        })}
      </div>
      {ahead.map(({ line }, i) => (
        <div key={i} class="faint">
          {line}
        </div>
      ))}
      {isBusy && isPaused && (
        <div class="faint">
          The clock is paused: the cluster responds{" "}
          {isHeld ? "in a later step. Ctrl-C ends this command." : "when you resume it."}
        </div>
      )}
      <div class="prompt">
        <span>{isReading ? textOf(last?.screen.lines.at(-1) ?? []) : isBusy ? "" : "$ "}</span>
        <Field commandLine={commandLine} field={field} />
        {isBusy && (
          <button type="button" onClick={() => commandLine.interrupt()}>
            ctrl-C
          </button>
        )}
        {isReading && (
          <button type="button" title="ctrl-P, ctrl-Q" onClick={() => commandLine.detach()}>
            detach
          </button>
        )}
      </div>
    </div>
  )
})

/** Rows of tables keep their columns and scroll; all else wraps. */
const Printed = memo(({ line }: { readonly line: Line }) => (
  <div class={/\S {3,}\S/.test(textOf(line)) ? "row" : ""}>
    {line.map(({ text, style }, i) => (
      <span key={i} class={style}>
        {text}
      </span>
    ))}
  </div>
))

interface FieldProps {
  readonly commandLine: CommandLine
  readonly field: preact.RefObject<HTMLTextAreaElement | null>
}

function grow(input: HTMLTextAreaElement): void {
  input.style.height = "auto"
  input.style.height = `${input.scrollHeight}px`
  input.scrollIntoView({ block: "nearest" })
}

function Field({ commandLine, field }: FieldProps) {
  /** Where in the history it is, and what was typed before it went there. */
  const recalled = useRef({ at: -1, draft: "" }).current
  /** Undefined: the key is the browser's. */
  const actionOf = (key: string, input: HTMLTextAreaElement): (() => void) | undefined => {
    const { value, selectionStart: start, selectionEnd: end } = input
    const put = (text: string, from = 0, to = value.length) => input.setRangeText(text, from, to, "end")
    const take = (): string => {
      recalled.at = -1
      put("")
      return value
    }
    const recall = (by: number) => () => {
      if (recalled.at < 0) recalled.draft = value
      recalled.at = Math.max(-1, Math.min(commandLine.history.length - 1, recalled.at + by))
      put(commandLine.history[recalled.at] ?? recalled.draft)
    }
    const complete = async () => {
      const added = await commandLine.complete(value.slice(0, start))
      if (input.value === value) put(added, start, start)
      grow(input)
    }
    const actions: Readonly<Record<string, false | (() => void)>> = {
      Enter: (commandLine.isReading || !isUnfinished(value)) && (() => commandLine.enter(take())),
      // On an empty line it leads out of here.
      Tab: value !== "" && complete,
      Escape: () => input.blur(),
      ArrowUp: !value.slice(0, start).includes("\n") && recall(1),
      ArrowDown: !value.slice(end).includes("\n") && recall(-1),
      "ctrl-c": start === end && getSelection()?.isCollapsed !== false && (() => commandLine.interrupt(take())),
      "ctrl-d": () => (value === "" ? commandLine.endInput() : put("", start, start + 1)),
      // The browser would print the page.
      "ctrl-p": commandLine.isBusy && (() => {}),
      "ctrl-q": () => commandLine.detach(),
      "ctrl-l": () => commandLine.clear(),
      "ctrl-a": () => put("", 0, 0),
      "ctrl-e": () => put("", value.length),
      "ctrl-u": () => put("", 0, start),
      "ctrl-k": () => put("", start),
    }
    return actions[key] || undefined
  }
  return (
    <textarea
      ref={field}
      rows={1}
      aria-label="Command"
      autocapitalize="off"
      autocomplete="off"
      spellcheck={false}
      enterkeyhint="send"
      onInput={({ currentTarget }) => grow(currentTarget)}
      onKeyDown={(event) => {
        const { key, ctrlKey, shiftKey, altKey, isComposing, currentTarget } = event
        const action =
          shiftKey || altKey || isComposing ? undefined : actionOf(ctrlKey ? `ctrl-${key}` : key, currentTarget)
        if (action === undefined) return
        event.preventDefault()
        action()
        grow(currentTarget)
      }}
    />
  )
}
