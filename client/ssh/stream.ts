import { Duplex, type Readable, type Writable } from "node:stream"

/** A remote command's standard streams, or a forwarded connection. */
export interface Channel {
  readonly input: Writable
  readonly output: Readable
  /** The reason why the output has ended, or undefined if it ended normally. */
  failure(): Promise<Error | undefined>
  close(): void
}

/** A channel as a socket. It can be written to and destroyed while ssh still logs in. */
export class SshStream extends Duplex {
  readonly #channel: Promise<Channel | undefined>
  /** A timer that keeps this process alive while the stream is in use. The shared logins do not keep it alive. */
  readonly #keepAlive = setInterval(() => {}, 2 ** 30)

  constructor(open: () => Promise<Channel>) {
    super()
    this.#channel = open().then(
      (channel) => this.#attach(channel),
      (error: Error) => void this.destroy(error),
    )
  }

  #attach(channel: Channel): Channel {
    const { output } = channel
    const finish = async (broken?: Error): Promise<void> => {
      // An idle stream is destroyed, because nobody reads its end, and the next request would wait on it for ever.
      if (!this.#keepAlive.hasRef()) return void this.destroy()
      const error = (await channel.failure()) ?? broken
      if (error || !this.#keepAlive.hasRef()) return void this.destroy(error)
      this.push(null)
      this.unref()
    }
    output.on("data", (chunk) => this.push(chunk) || output.pause())
    output.on("end", finish).on("error", finish)
    return channel
  }

  ref(): void {
    this.#keepAlive.ref()
  }

  unref(): void {
    this.#keepAlive.unref()
  }

  override _read(): void {
    void this.#channel.then((channel) => channel?.output.resume())
  }

  // Errors of a write are ignored: the channel's failure says more than a broken pipe.
  override _write(chunk: Buffer, _: string, done: () => void): void {
    void this.#channel.then((channel) => this.destroyed || channel?.input.write(chunk, () => done()))
  }

  override _final(done: () => void): void {
    void this.#channel.then((channel) => channel?.input.end(() => done()))
  }

  override _destroy(error: Error | null, done: (error: Error | null) => void): void {
    clearInterval(this.#keepAlive)
    void this.#channel.then((channel) => channel?.close())
    done(error)
  }
}
