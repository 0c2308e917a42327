const streams = require("web-streams-polyfill")

class TextEncoderStream extends streams.TransformStream {
  constructor() {
    super({ transform: (text, output) => output.enqueue(new TextEncoder().encode(text)) })
  }
}

class TextDecoderStream extends streams.TransformStream {
  constructor(encoding) {
    const decoder = new TextDecoder(encoding)
    const pass = (text, output) => void (text && output.enqueue(text))
    super({
      transform: (bytes, output) => pass(decoder.decode(bytes, { stream: true }), output),
      flush: (output) => pass(decoder.decode(), output),
    })
  }
}

module.exports = { ...streams, TextEncoderStream, TextDecoderStream }
