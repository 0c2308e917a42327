const { Transform } = require("node:stream")
const { withCallback } = require("internal/system")
const { bufferOf } = require("internal/web")

/** Node's names, and fflate's. */
const formats = {
  Gzip: "gzip",
  Gunzip: "gunzip",
  Deflate: "zlib",
  Inflate: "unzlib",
  DeflateRaw: "deflate",
  InflateRaw: "inflate",
  Unzip: "decompress",
}

/** It gives its output when it has all its input. */
class Zlib extends Transform {
  #parts = []
  #convert

  constructor(convert) {
    super()
    this.#convert = convert
  }
  _transform(chunk, _, done) {
    this.#parts.push(chunk)
    done()
  }
  _flush(done) {
    this.#convert(Buffer.concat(this.#parts), done)
  }
  flush(kind, done = kind) {
    if (typeof done === "function") process.nextTick(done)
  }
  close() {
    this.destroy()
  }
}

for (const [Name, theirs] of Object.entries(formats)) {
  const name = Name[0].toLowerCase() + Name.slice(1)
  exports[`${name}Sync`] = (data) =>
    bufferOf(require("internal/deflate")[`${theirs}Sync`](bufferOf(data), { mtime: 0 }))
  exports[name] = withCallback(exports[`${name}Sync`])
  exports[Name] = class extends Zlib {}
  exports[`create${Name}`] = () => new exports[Name](exports[name])
}
exports.constants = {
  Z_NO_FLUSH: 0,
  Z_SYNC_FLUSH: 2,
  Z_FINISH: 4,
  Z_BEST_SPEED: 1,
  Z_BEST_COMPRESSION: 9,
  Z_DEFAULT_COMPRESSION: -1,
  ...{ Z_PARTIAL_FLUSH: 1, Z_FULL_FLUSH: 3, Z_NO_COMPRESSION: 0, Z_DEFAULT_STRATEGY: 0, Z_DEFAULT_WINDOWBITS: 15 },
}
Object.assign(exports, exports.constants)
