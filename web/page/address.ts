/** What the part of the page's address after "#" asks for. */
export type Address =
  | { readonly kind: "new" }
  /** A story or a lesson. `step`: from 1. */
  | { readonly kind: "chapter"; readonly name: string; readonly step?: number }
  | { readonly kind: "live"; readonly token: string }
  | { readonly kind: "recording"; readonly key: string }
  | { readonly kind: "run"; readonly link: string }

export function readAddress(hash: string): Address {
  const text = hash.replace(/^#/, "")
  // Slides, mail and learning platforms escape the ampersand.
  const fields = new URLSearchParams(text.replace(/&amp;|%26/g, "&"))
  const [name, step, token] = [fields.get("story") ?? fields.get("lesson"), fields.get("step"), fields.get("live")]
  if (name !== null) return { kind: "chapter", name, ...(step !== null && { step: Number(step) }) }
  if (token !== null) return { kind: "live", token }
  const key = fields.get("recording")
  if (key !== null) return { kind: "recording", key }
  return text === "" ? { kind: "new" } : { kind: "run", link: text }
}

export const storyAddress = (name: string, step?: number): string => `#story=${name}${step ? `&step=${step}` : ""}`
export const lessonAddress = (name: string, step?: number): string => `#lesson=${name}${step ? `&step=${step}` : ""}`
