const { Writable } = require("node:stream")
const { Socket } = require("node:net")
const { send, setup } = require("internal/system")

exports.isatty = (fd) => setup.terminals[fd] === true

/** Writes are synchronous, as Node's to pipes and terminals are. */
exports.WriteStream = class WriteStream extends Writable {
  _write(chunk, _, done) {
    send(chunk, "print", this.fd)
    done()
  }
}
exports.ReadStream = Socket

const terminal = {
  ...{ isTTY: true, columns: 80, rows: 24, getColorDepth: () => 4, hasColors: () => true },
  clearLine() {
    return this.write("\x1b[2K")
  },
  cursorTo(column) {
    return this.write(`\x1b[${column + 1}G`)
  },
}

exports.standardStream = (fd) =>
  Object.assign(
    fd === 0 ? new Socket({ fd, writable: false }) : new exports.WriteStream(),
    { fd },
    exports.isatty(fd) && terminal,
  )
