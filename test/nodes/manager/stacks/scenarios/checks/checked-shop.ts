import { Shop } from "../../../../../support/shop.ts"

export const asCheck = (deploy: object = {}, labels: object = {}) => ({
  deploy: { labels: { "drydock.check": "true", ...labels }, ...deploy },
})

const busybox = { image: "busybox", stop_signal: "SIGKILL" }

/** A broken version passes its health check, but has lost the page /cart. */
export const web = (version: number, isBroken = false, deploy: object = {}) => ({
  ...busybox,
  command: [
    "sh",
    "-c",
    `mkdir /w; echo ok >/w/up; echo ${version} >/w/${isBroken ? "lost" : "cart"}; exec httpd -f -p 80 -h /w`,
  ],
  healthcheck: { test: "wget -qO- 127.0.0.1/up", interval: "2s" },
  deploy,
})

const request = "wget -T 2 -qO- http://web/cart"

export const script = (more: object = {}) => ({ ...busybox, command: request, ...asCheck(), ...more })

export const watching = (more: object = {}, test = request) => ({
  ...busybox,
  command: "sleep infinity",
  healthcheck: { test, interval: "2s", retries: 2 },
  ...asCheck(),
  ...more,
})

export const checks = { script, watching }

/** A shop with the services web and check. */
export class CheckedShop extends Shop {
  push(services: object, exitCode = 0, ...flags: ReadonlyArray<string>): Promise<string> {
    this.save(services)
    return this.deploys(exitCode, ...flags)
  }

  /** The version that answers a request for /cart; 0 if it fails. */
  cart(): number {
    return Number(this.shell("web", request))
  }
}
