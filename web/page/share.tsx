import type { ComponentChildren } from "preact"
import { useEffect, useState } from "preact/hooks"
import { Menu } from "./menu.tsx"

/** What came of a choice in the menu: words for the user, and what is to be copied or shown. */
export interface Shared {
  readonly notice?: string
  readonly copy?: string
  readonly show?: ComponentChildren
  /** What is done once the user agrees with what is shown. */
  readonly next?: { readonly label: string; readonly make: () => Promise<Shared> }
}

interface ShareProps {
  readonly what: "step" | "run"
  /** The whole address of what is shown. Throws why there is none. */
  readonly link: () => Promise<string>
  /** What the user has to see of an address before it is given out. */
  readonly preview?: (address: string) => Promise<ComponentChildren>
  /** Further choices, by their labels. */
  readonly more?: Readonly<Record<string, () => Promise<Shared>>>
}

const notice_ms = 8_000

const showModal = (dialog: HTMLDialogElement | null): void => dialog?.showModal()

export const sharedCode = async (address: string): Promise<Shared> => ({
  show: (await import("./qr-code.tsx")).qrCode(address),
})

/** For slides. */
export function frameOf(address: string): string {
  const { href } = Object.assign(new URL(address), { search: "embed" })
  return `<iframe src="${href.replaceAll("&", "&amp;")}" title="Drydock" width="960" height="540" allow="fullscreen"></iframe>`
}

/** Gives what is shown to others: as an address, as a code for a hall's phones, as a frame for slides. */
export function Share({ what, link, preview, more }: ShareProps) {
  const [{ notice, show, next }, setShared] = useState<Shared>({})
  useEffect(() => {
    const timer = notice && !notice.endsWith("…") ? setTimeout(() => setShared({}), notice_ms) : undefined
    return () => clearTimeout(timer)
  }, [notice])
  const withLink = (label: string, give: (address: string) => Promise<Shared>) => async (): Promise<Shared> => {
    const address = await link()
    return preview ? { show: await preview(address), next: { label, make: () => give(address) } } : give(address)
  }
  const choices: NonNullable<ShareProps["more"]> = {
    [`Copy ${what} as link`]: withLink("Copy", async (address) => ({
      copy: address,
      notice: `Copied: whoever opens it sees this ${what}`,
    })),
    "Show QR code": withLink("Show", sharedCode),
    "Copy for slides": withLink("Copy", async (address) => ({
      copy: frameOf(address),
      notice: "Copied: a frame with only the diagram",
    })),
    ...more,
  }
  const choose = async (make: () => Promise<Shared>) => {
    setShared({ notice: "One moment …" })
    const shared = await make().catch(({ message }: Error): Shared => ({ notice: message }))
    try {
      if (shared.copy) await navigator.clipboard.writeText(shared.copy)
      setShared(shared)
    } catch {
      // There is no clipboard without HTTPS, or without the user's consent.
      setShared({
        show: (
          <textarea
            readOnly
            aria-label="To be copied"
            value={shared.copy}
            onFocus={({ currentTarget }) => currentTarget.select()}
          />
        ),
      })
    }
  }
  return (
    <>
      <Menu title="Share">
        {Object.entries(choices).map(([label, make]) => (
          <button key={label} type="button" onClick={() => choose(make)}>
            {label}
          </button>
        ))}
      </Menu>
      <span class="notice" role="status">
        {notice}
      </span>
      {show && (
        <dialog class="panel" aria-label="Share" ref={showModal} onClose={() => setShared({})}>
          {show}
          {next && (
            <button type="button" class="main" onClick={() => choose(next.make)}>
              {next.label}
            </button>
          )}{" "}
          <button type="button" onClick={({ currentTarget }) => currentTarget.closest("dialog")?.close()}>
            Close
          </button>
        </dialog>
      )}
    </>
  )
}
