export { counted, listed } from "../../core/counted.ts"

/** The health of something. It is also the name of its colour. */
export type Level = "good" | "warn" | "bad"

/** Formats bytes: 512M, 1.5G. */
export function bytes(amount: number): string {
  if (!(amount >= 1)) return "0"
  const units = ["", "K", "M", "G", "T", "P"]
  const unit = Math.min(units.length - 1, Math.floor(Math.log2(amount) / 10))
  const value = amount / 1024 ** unit
  return `${value >= 10 ? Math.round(value) : Number(value.toFixed(1))}${units[unit]}`
}

/** Formats billionths of a CPU: 0.25, 4. */
export const cpus = (nanoCPUs: number): string => String(Math.round(nanoCPUs / 1e7) / 100)

/** An image's name without its digest. */
export const withoutDigest = (image: string): string => image.replace(/@sha256:.*/, "")
