import { createHash } from "node:crypto"
import { readdirSync, writeFileSync } from "node:fs"
import { join } from "node:path"
import type { Plugin } from "vite"

/** The parts of a service worker's scope that are used. TypeScript cannot have its library beside that of pages. */
interface Scope {
  readonly registration: { readonly scope: string }
  readonly clients: { claim(): Promise<void> }
  oninstall(event: { waitUntil(work: Promise<unknown>): void }): void
  onactivate: Scope["oninstall"]
  onfetch(event: { readonly request: Request; respondWith(response: Promise<Response>): void }): void
}

/**
 * The service worker, whose source is written out: it can use nothing else of this file. That of a newer build waits until no tab uses the older
 * one, so an open tab can still load its own files.
 */
function serve(worker: Scope, version: string, assets: ReadonlyArray<string>): void {
  const { scope } = worker.registration
  // Copies of the page in other folders of the same host have caches of their own.
  const cacheName = `${scope} ${version}`
  const cached = (address: string) => caches.match(address, { cacheName, ignoreVary: true })
  const install = async () => {
    const cache = await caches.open(cacheName)
    // Some hosts serve no folders, and others redirect index.html to its folder; a redirected response cannot answer a navigation.
    const page = await fetch("index.html", { cache: "no-cache" })
    if (!page.ok) throw new Error(`index.html: ${page.status}`)
    await cache.put(scope, new Response(page.body, page))
    // A few at a time, which leaves connections for what the page needs now.
    for (let at = 0; at < assets.length; at += 4) await cache.addAll(assets.slice(at, at + 4))
  }
  const activate = async () => {
    for (const name of await caches.keys())
      if (name.startsWith(`${scope} `) && name !== cacheName) await caches.delete(name)
    await worker.clients.claim()
  }
  // A hall's network more often hangs than fails.
  const newestPage = (request: Request) =>
    fetch(request, { signal: AbortSignal.timeout(3_000) }).catch(async () => (await cached(scope)) ?? fetch(request))
  // The page can be of a newer build than this worker.
  const fetchAndKeep = async (request: Request) => {
    const response = await fetch(request)
    if (response.ok) await (await caches.open(cacheName)).put(request.url, response.clone())
    return response
  }
  worker.oninstall = (event) => event.waitUntil(install())
  worker.onactivate = (event) => event.waitUntil(activate())
  worker.onfetch = (event) => {
    const { request } = event
    if (request.url.replace(/(index\.html)?([?#].*)?$/, "") === scope) event.respondWith(newestPage(request))
    else if (request.url.startsWith(`${scope}assets/`))
      event.respondWith(cached(request.url).then((found) => found ?? fetchAndKeep(request)))
  }
}

/** Writes `service-worker.js` beside the built page. The names of assets change with their content, so they tell the version. */
export const serviceWorker = (folder: string): Plugin => ({
  name: "drydock-service-worker",
  writeBundle() {
    const assets = JSON.stringify(
      readdirSync(join(folder, "assets")).flatMap((name) => (name.endsWith(".br") ? [] : `assets/${name}`)),
    )
    const version = createHash("sha256").update(assets).digest("hex").slice(0, 16)
    writeFileSync(join(folder, "service-worker.js"), `(${serve})(self, "${version}", ${assets})\n`)
  },
})
