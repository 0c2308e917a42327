import { expect, it } from "vitest"
import { Cluster } from "../../../sim/index.ts"
import { connect } from "../../../sim/ports/connect.ts"

/** The beginning of what curl sends. It has no line end, for which an HTTP server would wait. */
const clientHello = "\x16\x03\x01\x02\x00\x01\x00\x01\xfc\x03\x03"

it.each([
  ["nginx", { image: "nginx", command: ["nginx", "-g", "daemon off;"] }, "nginx: not simulated: TLS"],
  ["httpd", { image: "busybox", command: "httpd -f -h /etc" }, "httpd: not simulated: TLS"],
  ["Python", { image: "python:3", command: "python -m http.server 80" }, "TLS is not simulated"],
  [
    "Node",
    { image: "node:22", command: ["node", "-e", "require('http').createServer((_, out) => out.end()).listen(80)"] },
    "node: not simulated: TLS",
  ],
])("%s closes an HTTPS connection at once, and goes on serving", (_, web, notice) => {
  const cluster = new Cluster({ seed: 1, managers: 1, workers: 0, strict: true })
  cluster.deploy({ text: JSON.stringify({ services: { web: { ...web, ports: ["8443:80"] } } }) }, "shop")
  cluster.converge()

  let isClosed = false
  const listener = { data: (data: string) => (isClosed ||= data === ""), failed: () => expect.unreachable() }
  connect(cluster, { port: 8443 }, listener).send(clientHello)
  cluster.run("1s")

  expect(isClosed).toBe(true)
  expect(
    cluster
      .logs("shop_web")
      .map(({ text }) => text)
      .join("\n"),
  ).toContain(notice)
  expect(cluster.fetch("http://localhost:8443/").status).toBeLessThan(500)
})
