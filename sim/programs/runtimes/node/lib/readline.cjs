const EventEmitter = require("node:events")
const { StringDecoder } = require("node:string_decoder")

/** Lines of a stream. A terminal edits them itself. */
class Interface extends EventEmitter {
  #prompt
  #answer
  closed = false

  constructor(first, second) {
    super()
    const { input, output, prompt = "> " } = first.input ? first : { input: first, output: second }
    Object.assign(this, { input, output })
    this.#prompt = prompt
    const decoder = new StringDecoder()
    let begun = ""
    const take = (chunk) => {
      const lines = (begun + (typeof chunk === "string" ? chunk : decoder.write(chunk))).split(/\r?\n/)
      begun = lines.pop()
      for (const line of lines) this.#line(line)
    }
    input
      .on("data", take)
      .resume()
      .on("end", () => {
        if (begun !== "") this.#line(begun)
        this.close()
      })
    this.once("close", () => input.off("data", take).pause())
  }
  #line(line) {
    const answer = this.#answer
    this.#answer = undefined
    if (answer) answer(line)
    else this.emit("line", line)
  }
  setPrompt(prompt) {
    this.#prompt = prompt
  }
  pause() {
    return this.input.pause() && this
  }
  resume() {
    return this.input.resume() && this
  }
  prompt() {
    this.output?.write(this.#prompt)
  }
  question(text, ...more) {
    this.output?.write(text)
    return new Promise((resolve) => {
      this.#answer = more.find((one) => typeof one === "function") ?? resolve
    })
  }
  close() {
    if (!this.closed) Object.assign(this, { closed: true }).emit("close")
  }
  async *[Symbol.asyncIterator]() {
    for await (const [line] of EventEmitter.on(this, "line", { close: ["close"] })) yield line
  }
}

const promises = { Interface, createInterface: (...args) => new Interface(...args) }
const move = (count, back, forth) => (count ? `\x1b[${Math.abs(count)}${count < 0 ? back : forth}` : "")
const controls = {
  clearLine: (side) => `\x1b[${side < 0 ? 1 : side > 0 ? 0 : 2}K`,
  clearScreenDown: () => "\x1b[0J",
  cursorTo: (x, y) => (typeof y === "number" ? `\x1b[${y + 1};${x + 1}H` : `\x1b[${x + 1}G`),
  moveCursor: (x, y) => move(x, "D", "C") + move(y, "A", "B"),
}

module.exports = { ...promises, promises }
for (const [name, sequence] of Object.entries(controls))
  module.exports[name] = (stream, ...args) =>
    stream?.write(sequence(...args), typeof args.at(-1) === "function" ? args.at(-1) : undefined) ?? true
