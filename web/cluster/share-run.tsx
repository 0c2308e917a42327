import { frameOf, Share, type Shared, sharedCode } from "../page/share.tsx"
import type { WorkbenchClient } from "../simulation/client.ts"
import { openRecording } from "./opened-recordings.ts"

/** Gives a run to others: as an address, as a test, as a recording. */
export function ShareRun({ client, isLesson }: { readonly client: WorkbenchClient; readonly isLesson: boolean }) {
  const saveRecording = async (): Promise<Shared> => {
    const href = URL.createObjectURL(new Blob([await client.call("recording")]))
    Object.assign(document.createElement("a"), { href, download: "drydock.jsonl" }).click()
    URL.revokeObjectURL(href)
    return { notice: "Saved, with all secrets. See it with: drydock watch --replay drydock.jsonl" }
  }
  const more: Readonly<Record<string, () => Promise<Shared>>> = {
    ...(isLesson && {
      "Copy link to this step": async () => ({
        copy: location.href,
        notice: "Copied: a link to this step of the lesson",
      }),
      "Show QR code of the lesson": () => sharedCode(location.href),
      "Copy lesson for slides": async () => ({
        copy: frameOf(location.href),
        notice: "Copied: a frame with this step of the lesson",
      }),
    }),
    "Copy as test": () => client.call("copy", "passingTest"),
    "Copy as rehearsal": () => client.call("copy", "passingRehearsal"),
    "Save as recording": saveRecording,
    "Open a recording": async () => {
      const file = await chosenFile()
      if (file) openRecording(await client.call("readRecording", await file.text()))
      return {}
    },
  }
  const offer = async () => (await import("../link/preview.tsx")).offerLink(client, saveRecording)
  return <Share what="run" offer={offer} more={more} />
}

const chosenFile = (): Promise<File | undefined> =>
  new Promise((resolve) => {
    const input = Object.assign(document.createElement("input"), { type: "file", accept: ".jsonl" })
    input.onchange = input.oncancel = () => resolve(input.files?.[0])
    input.click()
  })
