/** A tool that starts when it is imported. */
export const beats: Array<number> = []

setInterval(() => beats.push(Date.now()), 10_000)
