import { linkLength_max } from "../../sim/session/read-link.ts"
import { frameOf, Share, type Shared, sharedCode } from "../page/share.tsx"
import type { WorkbenchClient } from "../simulation/client.ts"

/** Gives a run to others: as an address, as a test, as a recording. */
export function ShareRun({ client, isLesson }: { readonly client: WorkbenchClient; readonly isLesson: boolean }) {
  const link = async (recording?: string): Promise<string> => {
    const text = await client.call("link", recording)
    if (text.length > linkLength_max)
      throw new Error("This run is too long for a link. A recording of it opens with: drydock watch --replay FILE")
    return new URL(`#${text}`, location.href).href
  }
  const more: Readonly<Record<string, () => Promise<Shared>>> = {
    ...(isLesson && {
      "Show QR code of the lesson": () => sharedCode(location.href),
      "Copy lesson for slides": async () => ({
        copy: frameOf(location.href),
        notice: "Copied: a frame with this step of the lesson",
      }),
    }),
    "Copy as test": async () => ({
      copy: await client.call("copy", "passingTest"),
      notice: "Copied, with your files and secrets: a test for drydock/sim",
    }),
    "Copy as rehearsal": async () => ({
      copy: await client.call("copy", "passingRehearsal"),
      notice: "Copied: your stack, with a test for drydock rehearse",
    }),
    "Save as recording": async () => {
      const href = URL.createObjectURL(new Blob([await client.call("recording")]))
      Object.assign(document.createElement("a"), { href, download: "drydock.jsonl" }).click()
      URL.revokeObjectURL(href)
      return { notice: "Saved, with all secrets. See it with: drydock watch --replay drydock.jsonl" }
    },
    "Open a recording": async () => {
      const file = await chosenFile()
      if (file) location.assign(await link(await file.text()))
      return {}
    },
  }
  const preview = async (address: string) => (await import("./link-preview.tsx")).previewOf(address)
  return <Share what="run" link={link} preview={preview} more={more} />
}

const chosenFile = (): Promise<File | undefined> =>
  new Promise((resolve) => {
    const input = Object.assign(document.createElement("input"), { type: "file", accept: ".jsonl" })
    input.onchange = input.oncancel = () => resolve(input.files?.[0])
    input.click()
  })
