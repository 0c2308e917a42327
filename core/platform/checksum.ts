/** CRC-32 of a text or bytes, which may continue an earlier checksum. The web page computes it in JavaScript. */
export { crc32 } from "node:zlib"
