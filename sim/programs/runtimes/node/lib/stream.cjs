const Stream = require("readable-stream/lib/stream.js")

Stream.Readable.fromWeb = (stream) => Stream.Readable.from(stream, { objectMode: false })
Stream.Readable.toWeb = (stream) => ReadableStream.from(stream)

module.exports = Stream
