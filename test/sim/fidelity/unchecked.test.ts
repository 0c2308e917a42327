import { expect, it } from "vitest"
import { Cluster } from "../../../sim/index.ts"
import { nginxMistake } from "../../../sim/programs/servers/nginx/config.ts"
import { ByHand } from "../docker/by-hand.ts"

it.each([
  [{}, []],
  [{ read_only: true }, ["read_only"]],
  [{ user: "1000", cap_drop: ["ALL"] }, ["this user, cap_drop"]],
])("Postgres with %j has the placeholders %j", (options, unchecked) => {
  const cluster = new Cluster({ seed: 1, managers: 1, workers: 0, strict: true })
  const db = { image: "postgres:15", environment: { POSTGRES_PASSWORD: "example" }, ...options }
  cluster.deploy({ text: JSON.stringify({ services: { db } }) }, "shop")
  cluster.run("20s")
  expect(cluster.placeholders().map(({ reason }) => reason)).toEqual(
    unchecked.map((what) => `whether postgres starts with ${what} is not simulated`),
  )
})

// The verdicts below are those of nginx 1.22.
const site = "/etc/nginx/conf.d/default.conf"

it.each([
  ["refuses", "location ~ a { proxy_pass http://127.0.0.1/; }"],
  ["refuses", "location @a { proxy_pass http://127.0.0.1/a; }"],
  ["refuses", "location / { if ($args) { proxy_pass http://127.0.0.1/a; } }"],
  ["accepts", "location ~ a { proxy_pass http://127.0.0.1; }"],
  ["accepts", "location ~ (a) { proxy_pass http://127.0.0.1/$1; }"],
  ["accepts", "location ^~ /a { proxy_pass http://127.0.0.1/a; }"],
])("nginx %s %s", (verdict, location) => {
  const expected = verdict === "refuses" ? expect.stringContaining("cannot have URI part") : undefined
  expect(nginxMistake(site, `server { ${location} }`)).toEqual(expected)
})

it.each(["sendfile yes", "client_max_body_size 10mb", "proxy_buffer_size 128k"])(
  "nginx says that it has not checked %s, which the real one refuses",
  (directive) => {
    const host = new ByHand().up("it", "nginx", {}, { [site]: `server { ${directive}; tcp_nopush on; }` })
    expect(host.log("it").match(/not simulated: .*"/g)).toEqual([`not simulated: a check of "${directive}"`])
  },
)
