import { Buffer } from "buffer"

/** The package lacks the encoding base64url, which registries' passwords have. Its base64 reads both alphabets. */
function withBase64Url(): typeof Buffer {
  const { from } = Buffer
  const encode: (encoding?: string, ...range: number[]) => string = Buffer.prototype.toString
  Object.assign(Buffer.prototype, {
    toString(encoding?: string, ...range: number[]): string {
      if (encoding !== "base64url") return encode.call(this, encoding, ...range)
      return encode
        .call(this, "base64", ...range)
        .replaceAll("+", "-")
        .replaceAll("/", "_")
        .replaceAll("=", "")
    },
  })
  return Object.assign(Buffer, {
    from: (value: unknown, encoding?: unknown, length?: number) =>
      Reflect.apply(from, Buffer, [value, encoding === "base64url" ? "base64" : encoding, length]),
  })
}

// What is loaded with it uses it at once, in whichever file the build puts it.
globalThis.Buffer ??= withBase64Url()
