import { encode } from "uqr"

/** What the largest QR code holds. */
const bytes_max = 2_953

/** An address as a QR code, and in letters if it is short enough to be typed. Throws if it is too long. */
export function qrCode(address: string): preact.VNode {
  if (address.length > bytes_max) throw new Error("This run is too long for a QR code: copy it as a link")
  const { data, size } = encode(address, { ecc: "L", border: 4 })
  const squares = data.flatMap((row, y) => row.map((isDark, x) => (isDark ? `M${x} ${y}h1v1h-1z` : "")))
  return (
    <figure class="qr-code">
      <svg viewBox={`0 0 ${size} ${size}`} role="img" aria-label="QR code" shape-rendering="crispEdges">
        <path d={squares.join("")} />
      </svg>
      {address.length < 120 && <figcaption>{address}</figcaption>}
    </figure>
  )
}
