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

/** An address that is about to be given out. */
export interface Offer {
  /** What the user has to see of it first. */
  readonly preview?: ComponentChildren
  /** The whole address, as the user has left it. `differs`: its recipient gets another run. */
  readonly link: () => Promise<{ readonly address: string; readonly differs?: boolean }>
}

interface ShareProps {
  readonly what: "step" | "run"
  /** Throws why what is shown has no address. */
  readonly offer: () => Promise<Offer>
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
  const theme = document.documentElement.style.colorScheme
  const { href } = Object.assign(new URL(address), { search: theme ? `embed&theme=${theme}` : "embed" })
  return `<iframe src="${href.replaceAll("&", "&amp;")}" title="Drydock" width="960" height="540" allow="fullscreen"></iframe>`
}

/** Gives what is shown to others: as an address, as a code for a hall's phones, as a frame for slides. */
export function Share({ what, offer, more }: ShareProps) {
  const [{ notice, show, next }, setShared] = useState<Shared>({})
  useEffect(() => {
    const timer = notice && !notice.endsWith("…") ? setTimeout(() => setShared({}), notice_ms) : undefined
    return () => clearTimeout(timer)
  }, [notice])
  const withLink = (label: string, give: (address: string, seen: string) => Promise<Shared>) => async () => {
    const { preview, link } = await offer()
    const make = async (): Promise<Shared> => {
      const { address, differs } = await link()
      return give(address, differs ? `this ${what}, and how it differs from yours` : `this ${what}`)
    }
    return preview ? { show: preview, next: { label, make } } : make()
  }
  const choices: NonNullable<ShareProps["more"]> = {
    [`Copy ${what} as link`]: withLink("Copy", async (address, seen) => ({
      copy: address,
      notice: `Copied: whoever opens it sees ${seen}`,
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
