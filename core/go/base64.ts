/** The offset at which the text stops being valid padded base64, or undefined if it is valid. */
export function base64Error(text: string): number | undefined {
  const wrong = text.search(/[^A-Za-z0-9+/]/)
  const digits = wrong < 0 ? text.length : wrong
  const padding = text.slice(digits)
  const missing = (4 - (digits % 4)) % 4
  const whole = "=".repeat(missing)
  if (padding === whole && missing !== 3) return undefined
  // Where padding is missing, Go names the beginning of the group that lacks it.
  if (padding === "") return digits - (digits % 4)
  if (missing === 0 || missing === 3) return digits
  return digits + (whole.startsWith(padding) || padding.startsWith(whole) ? Math.min(missing, padding.length) : 0)
}
