import * as Result from "effect/Result"
import fc from "fast-check"
import { describe, expect, it } from "vitest"
import { convertStack, loadProject } from "../../../compose/index.ts"
import { AssumedCheckout } from "../../../sim/assumptions/checkout.ts"

function checkoutOf(services: object, { env = {}, files = {}, more = {} } = {}) {
  const readFile = (path: string) =>
    Object.hasOwn(files, path)
      ? Result.succeed(Buffer.from(Reflect.get(files, path)))
      : Result.fail(`open ${path}: no such file or directory`)
  const source = { path: "/shop/stack.yml", text: JSON.stringify({ services, ...more }) }
  const input = { files: [source], paths: [source.path], directory: "/shop", env, readFile, profiles: [] }
  return { checkout: new AssumedCheckout(input), input }
}

/** The container of the stack's first service, and what was assumed. */
function load(...args: Parameters<typeof checkoutOf>) {
  const { checkout } = checkoutOf(...args)
  const loaded = Result.getOrThrow(checkout.loadStack())
  const specs = Result.getOrThrow(convertStack(loaded, { namespace: "shop", readFile: checkout.readFile }))
  return { ...specs.services[0]?.TaskTemplate.ContainerSpec, specs, assumed: checkout.assumed.flat() }
}

describe("an unset variable", () => {
  it.each([
    [{ POSTGRES_PASSWORD: "$SOMETHING" }, "POSTGRES_PASSWORD=unset-something"],
    [["POSTGRES_PASSWORD=$X"], "POSTGRES_PASSWORD=unset-x"],
    [["POSTGRES_PASSWORD"], "POSTGRES_PASSWORD=unset-postgres-password"],
    [{ URL: "postgres://app:$DB_PASS@db" }, "URL=postgres://app:unset-db-pass@db"],
    [{ MONGO_INITDB_ROOT_USERNAME: "$ADMIN" }, "MONGO_INITDB_ROOT_USERNAME=unset-admin"],
    [{ OPTIONS: "$EXTRA" }, "OPTIONS="],
    [{ POSTGRES_PASSWORD_FILE: "$PLACE" }, "POSTGRES_PASSWORD_FILE="],
  ])("in the environment %j becomes %s", (environment, expected) => {
    expect(load({ db: { image: "postgres:17", environment } }).Env).toEqual([expected])
  })

  it("in a tag becomes a tag that exists", () => {
    expect(load({ db: { image: `postgres:\${VERSION}-alpine` } }).Image).toBe("postgres:latest-alpine")
  })

  it("in a stack comes from .env, which is named", () => {
    const { Image, assumed } = load({ web: { image: "nginx:$TAG" } }, { files: { "/shop/.env": "TAG=1.27" } })
    expect([Image, assumed]).toEqual(["nginx:1.27", ["$TAG is exported from .env, which stack deploy does not read"]])
  })

  it("in an included file gets a value, unless that project's .env has one", () => {
    const included = JSON.stringify({ services: { db: { image: "$OWN", environment: { PASSWORD: "$PW" } } } })
    const files = { "/shop/db/compose.yaml": included, "/shop/db/.env": "OWN=redis" }
    const { checkout, input } = checkoutOf({}, { files, more: { include: ["db/compose.yaml"] } })
    const { project } = Result.getOrThrow(checkout.loadProject((supplied) => loadProject({ ...input, ...supplied })))
    expect(project.services.get("db")).toMatchObject({
      image: "redis",
      environment: new Map([["PASSWORD", "unset-pw"]]),
    })
  })
})

it("a variable that is given is never replaced, even if it is empty or .env has it", () => {
  const services = { db: { image: "postgres:17", environment: { POSTGRES_PASSWORD: "$PW" } } }
  fc.assert(
    fc.property(fc.stringMatching(/^[\w ]{0,8}$/), (PW) => {
      const { Env, assumed } = load(services, { env: { PW }, files: { "/shop/.env": "PW=other" } })
      expect([Env, assumed]).toEqual([[`POSTGRES_PASSWORD=${PW}`], []])
    }),
  )
})

describe("a database's password", () => {
  const db = { image: "mysql:8", env_file: "db.env" }

  it("is assumed to be in its missing environment file", () => {
    expect(load({ db })).toMatchObject({
      Env: ["MYSQL_ROOT_PASSWORD=unset-password"],
      assumed: ["./db.env exists", "./db.env sets MYSQL_ROOT_PASSWORD"],
    })
  })

  it.each([
    ["without an environment file", { image: "mysql:8" }, {}],
    ["with an environment file that lacks it", db, { "/shop/db.env": "A=1" }],
    ["with an empty environment file", db, { "/shop/db.env": "" }],
    ["beside another setting for it", { ...db, environment: { MYSQL_ROOT_PASSWORD_FILE: "/run/secrets/pw" } }, {}],
  ])("is not made up %s", (_, service, files) => {
    expect(String(load({ db: service }, { files }).Env)).not.toContain("PASSWORD=")
  })
})

it("a missing nginx.conf has what nginx needs to start", () => {
  const web = { image: "nginx", configs: [{ source: "main", target: "/etc/nginx/nginx.conf" }] }
  const { specs } = load({ web }, { more: { configs: { main: { file: "./nginx.conf" } } } })
  expect(atob(specs.configs[0]?.Data ?? "")).toMatch(/^events \{\}\nhttp/)
})

it("a wrong key is still an error", () => {
  expect(Result.isFailure(checkoutOf({ web: { imag: "nginx" } }).checkout.loadStack())).toBe(true)
})
