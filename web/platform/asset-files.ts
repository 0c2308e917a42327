/** Only their addresses are in the page's code. */
const addresses = import.meta.glob<string>("../../dist/runtimes/*.bin", {
  query: "?url&no-inline",
  import: "default",
  eager: true,
})

/** Fetched when a program needs it. A step of the simulation cannot await; it runs in a worker, which may block. */
export function readAssetFile(name: string): Uint8Array {
  const request = new XMLHttpRequest()
  request.open("GET", new URL(addresses[`../../dist/runtimes/${name}`] ?? name, self.location.href), false)
  request.responseType = "arraybuffer"
  request.send()
  if (request.status !== 200) throw new Error(`${name} cannot be loaded: ${request.status}`)
  return new Uint8Array(request.response)
}
