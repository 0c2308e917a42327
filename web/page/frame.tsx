import type { ComponentChildren } from "preact"
import { useEffect, useLayoutEffect } from "preact/hooks"
import { Contents, Menu } from "./menu.tsx"

/** Acts on keys that are not meant for a field or a dialog. Several keys of one action are separated by spaces. */
export function useKeys(actions: Readonly<Record<string, () => void>>): void {
  useLayoutEffect(() => {
    const listener = (event: KeyboardEvent) => {
      const { key, target, ctrlKey, metaKey, altKey } = event
      const takers = `textarea, select, dialog${key === " " ? ", button, summary, input" : ""}`
      if (ctrlKey || metaKey || altKey || (target instanceof Element && target.closest(takers))) return
      const name = key === " " ? "Space" : key.length === 1 ? key.toLowerCase() : key
      const action = Object.entries(actions).find(([keys]) => keys.split(" ").includes(name))?.[1]
      if (action) event.preventDefault()
      action?.()
    }
    addEventListener("keydown", listener)
    return () => removeEventListener("keydown", listener)
  })
}

const root = document.documentElement
const query = new URLSearchParams(location.search)

/** Whether the page is a frame in somebody's slides. */
export const isEmbedded: boolean = query.has("embed")

const themeKey = "drydock theme"

/** Gives the page the form that its address asks for, and otherwise the theme that the user has last chosen. */
export function dressPage(): void {
  root.classList.toggle("embedded", isEmbedded)
  const wear = (wanted: string | null) => {
    if (wanted === "light" || wanted === "dark") root.style.colorScheme = wanted
  }
  try {
    wear(localStorage.getItem(themeKey))
  } catch {
    // The browser forbids storage, as in some frames.
  }
  wear(query.get("theme"))
}

/** Shows the stage alone, on the whole screen where the browser allows that. */
function present(isOn: boolean): void {
  root.classList.toggle("presenting", isOn)
  if (isOn) root.requestFullscreen?.().catch(() => {})
  else if (document.fullscreenElement) void document.exitFullscreen()
}

function switchTheme(): void {
  const { colorScheme } = root.style
  const isDark = colorScheme ? colorScheme === "dark" : matchMedia("(prefers-color-scheme: dark)").matches
  root.style.colorScheme = isDark ? "light" : "dark"
  try {
    localStorage.setItem(themeKey, root.style.colorScheme)
  } catch {
    // Then the theme lasts until the page is reloaded.
  }
}

interface FrameProps {
  readonly title: string
  /** Shown in the page instead of the title. Such a page is no lesson: it has no menu and no presentation mode. */
  readonly heading?: string
  /** All letters go to the terminal, so none is a shortcut. */
  readonly hasTerminal?: boolean
  readonly tools?: ComponentChildren
  readonly children: ComponentChildren
}

/** What is around every view of the page. */
export function Frame({ title, heading, hasTerminal, tools, children }: FrameProps) {
  const toggle = () => present(!root.classList.contains("presenting"))
  useKeys(heading ? {} : { ...(!hasTerminal && { f: toggle }), Escape: () => present(false) })
  useEffect(() => {
    document.title = `${title} · Drydock`
    document.onfullscreenchange = () => document.fullscreenElement ?? present(false)
  }, [title])
  return (
    <>
      <header>
        <a href={location.pathname}>Drydock</a>
        <h1>{heading ?? title}</h1>
        {!heading && (
          <Menu title="Lessons">
            <Contents />
          </Menu>
        )}
        {tools}
        <button type="button" class="wide" aria-label="Light or dark" title="Light or dark" onClick={switchTheme}>
          ◐
        </button>
        {!heading && (
          <button type="button" class="wide" onClick={() => present(true)}>
            Present {!hasTerminal && <kbd>F</kbd>}
          </button>
        )}
      </header>
      {children}
    </>
  )
}

/** Says why what the address asks for is not shown. Nothing takes its place unasked. */
export const Refusal = ({ reason, children }: { readonly reason: string; readonly children?: ComponentChildren }) => (
  <Frame title="This link does not open">
    <main class="refusal">
      <p class="sentence" role="alert">
        {reason}
      </p>
      <p>
        <a class="button main" href={location.pathname}>
          Open a cluster of your own
        </a>{" "}
        {children}
      </p>
      <Contents />
    </main>
  </Frame>
)
