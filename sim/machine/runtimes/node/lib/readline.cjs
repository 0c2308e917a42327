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
module.exports = { ...promises, promises }
