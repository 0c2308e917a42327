const { Socket } = require("node:net")
const { nodeError } = require("internal/system")

/** Gives `process` or a child the messages of `fork`: lines of JSON in two pipes. Returns the end that is read. */
module.exports = (owner, reading, writing) => {
  const [input, output] = [new Socket({ fd: reading, writable: false }), new Socket({ fd: writing, readable: false })]
  let begun = ""
  input.setEncoding("utf8").on("data", (text) => {
    const lines = (begun + text).split("\n")
    begun = lines.pop()
    for (const line of lines) owner.emit("message", JSON.parse(line), undefined)
  })
  // Its reader may be gone.
  output.on("error", () => {})
  input.on("close", () => {
    output.end()
    Object.assign(owner, { connected: false }).emit("disconnect")
  })
  Object.assign(owner, {
    connected: true,
    disconnect: () => void input.destroy(),
    send(message, ...more) {
      if (!owner.connected) throw nodeError("ERR_IPC_CHANNEL_CLOSED", "Channel closed")
      return output.write(
        `${JSON.stringify(message)}\n`,
        more.find((one) => typeof one === "function"),
      )
    },
  })
  return input
}
