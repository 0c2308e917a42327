import type { ComponentChildren } from "preact"
import { useEffect, useRef } from "preact/hooks"
import { contents } from "./contents.ts"

/** Opens by click or key. A choice, escape, and a click or the focus elsewhere close it. */
export function Menu({ title, children }: { readonly title: string; readonly children: ComponentChildren }) {
  const menu = useRef<HTMLDetailsElement>(null)
  const leave = () => {
    menu.current?.removeAttribute("open")
    menu.current?.querySelector("summary")?.focus()
  }
  useEffect(() => {
    const listening = new AbortController()
    const see = ({ type, target }: Event) => {
      if (!(target instanceof Element && menu.current?.contains(target))) menu.current?.removeAttribute("open")
      else if (type === "click" && target.closest("a, button")) leave()
    }
    for (const type of ["click", "focusin"]) addEventListener(type, see, { signal: listening.signal })
    return () => listening.abort()
  }, [])
  return (
    <details class="menu" ref={menu} onKeyDown={({ key }: KeyboardEvent) => key === "Escape" && leave()}>
      <summary class="button">{title}</summary>
      <div class="panel">{children}</div>
    </details>
  )
}

export const Contents = () => (
  <nav class="contents" aria-label="Lessons">
    {Object.entries(contents).map(([group, chapters]) => (
      <section key={group}>
        <h2>{group}</h2>
        <ol>
          {chapters.map(({ title, address }) => (
            <li key={address}>
              <a href={address}>{title}</a>
            </li>
          ))}
        </ol>
      </section>
    ))}
  </nav>
)
