import { createHash } from "node:crypto"
import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from "node:fs"
import { tmpdir } from "node:os"
import { dirname, join } from "node:path"
import { gzipSync } from "node:zlib"
import * as Effect from "effect/Effect"
import { expect, onTestFinished, test, vi } from "vitest"
import { file } from "../../../../core/files/entry.ts"
import { pack } from "../../../../core/tar/tar.ts"
import { hostPackages } from "../../../../sim/programs/runtimes/npm/host-packages.ts"
import { offerFolder, offerFor } from "../../../../sim/programs/runtimes/npm/offer.ts"
import { Resolver } from "../../../../sim/programs/runtimes/npm/resolver.ts"
import { ByHand } from "../../docker/by-hand.ts"

const idle = { Cmd: ["sleep", "inf"], WorkingDir: "/app", Volumes: { [offerFolder]: {} } }

/** A container that runs a script, beside a Redis and a Postgres. */
function project(image: string, script: string, files: Readonly<Record<string, string>>): ByHand {
  const engine = new ByHand().up("redis", "redis").up("db", "postgres", { Env: ["POSTGRES_PASSWORD=secret"] })
  const ExtraHosts = ["redis", "db"].map((name) => `${name}:${engine.state(name)?.Addresses?.[0]?.IPAddress}`)
  const placed = Object.fromEntries(Object.entries(files).map(([name, text]) => [`/app/${name}`, text]))
  return engine.up("app", image, { ...idle, Cmd: ["sh", "-c", script], HostConfig: { ExtraHosts } }, placed)
}

test.for(["^4.18.2", "^5"])("express %s counts in Redis and stores in Postgres without a registry", (express) => {
  const engine = project("node", "npm install && npm start", {
    "package.json": `\xef\xbb\xbf${JSON.stringify({ type: "module", dependencies: { express, redis: "^4", pg: "8", dotenv: "*", cors: "*" } })}\r\n`,
    ".env": "PGPASSWORD=secret",
    "public/a.txt": "static",
    "server.js": `import "dotenv/config"; import express from "express"; import cors from "cors"; import pg from "pg"; import { createClient } from "redis"
      const redis = await createClient({ url: "redis://redis" }).connect()
      const db = new pg.Pool({ host: "db", user: "postgres" })
      await db.query("create table notes (id serial, text text)")
      express().use(cors(), express.json(), express.static("public")).post("/:key", async ({ body, params }, response) => {
        const { rows } = await db.query("insert into notes (text) values ($1) returning *", [body.text])
        response.json([await redis.incr(params.key), ...rows])
      }).listen(80)`,
  })
  const post = `curl -s -H 'Content-Type: application/json' -d '{"text":"hi"}' localhost/hits`
  expect(engine.sh("app", `${post}; ${post}; curl -s localhost/a.txt`)).toBe(
    '[1,{"id":1,"text":"hi"}][2,{"id":2,"text":"hi"}]static',
  )
  expect(engine.sh("app", "curl -s localhost/none")).toContain("Cannot GET /none")
  expect(engine.sh("redis", "redis-cli get hits")).toBe("2\n")
})

test("Redis blocks, publishes and expires for clients with callbacks and with promises", () => {
  const engine = project("node", "npm i redis@3 ioredis >/dev/null 2>&1; node .", {
    "index.js": `const old = require("redis").createClient(6379, "redis"), Redis = require("ioredis")
      const [a, b] = [new Redis("redis"), new Redis({ host: "redis" })]
      b.on("message", console.log).subscribe("news").then(async () => {
        setTimeout(() => old.publish("news", "one", () => setTimeout(() => old.rpush("jobs", "two"), 50)), 50)
        await a.set("short", 1, "PX", 500), await a.hset("user", { name: "ann" })
        console.log(await a.blpop("jobs", 0), await a.get("short"), await a.blpop("jobs", 1), await a.get("short"), await a.hgetall("user"))
        console.log(await a.incr("user").catch(({ message }) => message.split(" ")[0]))
      })`,
  })
  expect(engine.log("app")).toBe("news one\n[ 'jobs', 'two' ] 1 null null { name: 'ann' }\nWRONGTYPE\n")
})

test("npm refuses what the real one refuses, and names what it could not install", () => {
  const engine = new ByHand().up("app", "node", idle)
  expect(engine.sh("app", "npm install; echo $?")).toMatch(/ENOENT.*\n254\n$/s)
  expect(engine.sh("app", "yarn; echo $?")).toBe("0\n")
  engine.sh("app", `echo '{"dependencies":{"rare":"1"}}' > package.json`)
  expect(engine.sh("app", "npm ci")).toContain("existing package-lock.json")
  expect(engine.sh("app", "npm start")).toContain('Missing script: "start"')
  expect(engine.sh("app", "su node -c 'npm install'")).toContain("EACCES")
  expect(engine.sh("app", "npm install")).toMatch(/NOT installed.*: rare\n\nadded 0 packages/)
  expect(engine.sh("app", `node -e 'require("rare")'`)).toContain("could not install rare")
})

test("a node_modules that is a link gives no packages, in the project or in one of its packages", async () => {
  const home = mkdtempSync(join(tmpdir(), "drydock-npm-"))
  const cwd = vi.spyOn(process, "cwd")
  vi.stubEnv("npm_config_cache", home)
  onTestFinished(() => {
    cwd.mockRestore()
    vi.unstubAllEnvs()
    rmSync(home, { recursive: true })
  })
  for (const [folder, name] of Object.entries({
    "other/private": "private",
    "inner/node_modules/own": "own",
    inner: "shop",
    outer: "shop",
  })) {
    mkdirSync(join(home, folder), { recursive: true })
    writeFileSync(join(home, folder, "package.json"), JSON.stringify({ name, version: "1.0.0" }))
  }
  for (const link of ["outer/node_modules", "inner/node_modules/own/node_modules"])
    symlinkSync(join(home, "other"), join(home, link))

  const found = async (project: string) => {
    cwd.mockReturnValue(join(home, project))
    const source = await hostPackages(JSON.stringify({ name: "shop", version: "1.0.0" }))
    return ["own", "private"].filter((name) => source(name).size > 0)
  }
  expect([await found("outer"), await found("inner")]).toEqual([[], ["own"]])
})

test("packages come from npm's cache and the project's node_modules, in the versions of the lock file", async () => {
  const home = mkdtempSync(join(tmpdir(), "drydock-npm-"))
  const cwd = vi.spyOn(process, "cwd").mockReturnValue(home)
  vi.stubEnv("npm_config_cache", home)
  onTestFinished(() => {
    cwd.mockRestore()
    vi.unstubAllEnvs()
    rmSync(home, { recursive: true })
  })
  const write = (path: string, data: string | Buffer) => {
    mkdirSync(dirname(join(home, path)), { recursive: true })
    writeFileSync(join(home, path), data)
  }
  for (const version of ["1.0.0", "1.1.0", "2.0.0"]) {
    const tarball = gzipSync(
      pack([["package/package.json", file(JSON.stringify({ name: "@s/leaf", version, main: "package.json" }))]]),
    )
    const digest = createHash("sha512").update(tarball).digest()
    const place = digest.toString("hex").replace(/(..)(..)/, "$1/$2/")
    const key = `make-fetch-happen:request-cache:https://registry.test/@s/leaf/-/leaf-${version}.tgz`
    write(`_cacache/content-v2/sha512/${place}`, tarball)
    write(
      `_cacache/index-v5/${place}`,
      `\nsum\t${JSON.stringify({ key, integrity: `sha512-${digest.toString("base64")}` })}`,
    )
  }
  const manifest = JSON.stringify({ dependencies: { tree: "1", broken: "1", "@s/leaf": "^1" } })
  write("shop/package.json", manifest)
  write(
    "shop/node_modules/tree/package.json",
    '{"name":"tree","version":"1.0.0","bin":"cli.js","dependencies":{"@s/leaf":"2","other":"npm:@s/leaf@1.1"}}',
  )
  write(
    "shop/node_modules/tree/cli.js",
    '#!/usr/bin/env node\nconsole.log(require("@s/leaf").version, require("other").version)',
  )
  write("shop/node_modules/broken/package.json", '{"name":"broken","version":"1.0.0","dependencies":{"gone":"1"}}')
  const lock = '{"packages":{"node_modules/@s/leaf":{"version":"1.0.0"}}}'
  const engine = new ByHand().up("app", "node", idle, { "/app/package.json": manifest, "/app/package-lock.json": lock })
  const files = engine.engine.files(engine.engine.container("app") ?? expect.unreachable())
  engine.send({
    op: "extract",
    containerId: "app",
    path: offerFolder,
    archive: await Effect.runPromise(offerFor("npm install", files, "/app")),
  })
  expect(engine.sh("app", "npm install")).toMatch(/NOT installed.*: broken\n\nadded 4 packages/)
  expect(engine.sh("app", `npx tree; node -p 'require("@s/leaf").version'`)).toBe("2.0.0 1.1.0\n1.0.0\n")
})

test("packages lie where the lock file has them, so that the user's own node_modules may be copied over them", () => {
  const tarballOf = (name: string, version: string) => () => {
    const dependencies = { early: { leaf: "1" }, late: { leaf: "2" } }[name]
    return gzipSync(pack([["package/package.json", file(JSON.stringify({ name, version, dependencies }))]]))
  }
  const source = (name: string) => new Map(["1.0.0", "2.0.0"].map((version) => [version, tarballOf(name, version)]))
  const layout = { early: "1.0.0", "early/node_modules/leaf": "1.0.0", late: "1.0.0", leaf: "2.0.0" }
  const wanted = new Map(Object.entries({ early: "1", late: "*" }))
  const resolver = new Resolver(source, new Set(), wanted, new Map(Object.entries(layout)))
  for (const name of wanted.keys()) resolver.add(name)
  expect(Object.fromEntries([...resolver.placed].map(([path, one]) => [path, one.manifest.version]))).toEqual(layout)
})

test("a package that asks for the compiler as a peer leaves it to the stand-in", () => {
  const tarballOf = (name: string) => () => {
    const manifest = { name, version: "5.0.0", peerDependencies: name === "plugin" && { typescript: "5" } }
    return gzipSync(pack([["package/package.json", file(JSON.stringify(manifest))]]))
  }
  const resolver = new Resolver((name) => new Map([["5.0.0", tarballOf(name)]]), new Set(), new Map())
  resolver.add("plugin")
  expect([...resolver.placed.keys()]).toEqual(["plugin"])
})

test("Redis speaks RESP3 to a client that asks for it", () => {
  const commands =
    "HELLO 3,HSET h a 1,ZADD z 2 m,GET none,MULTI,HGETALL h,ZRANGE z 0 -1 WITHSCORES,EXEC,SUBSCRIBE c,QUIT"
  const engine = project("node", "node .", {
    "index.js": `require("net").connect(6379, "redis").end("${commands.replaceAll(",", "\\n")}\\n").pipe(process.stdout)`,
  })
  expect(engine.log("app").replaceAll("\r\n", " ")).toMatch(
    /^%7 .* proto :3 .* :1 :1 _ \+OK \+QUEUED \+QUEUED \*2 %1 \$1 a \$1 1 \*1 \*2 \$1 m ,2 >3 \$9 subscribe/,
  )
})

test.for(["python app.py", "flask run --port=80", "gunicorn -w 2 -b :80 app:app"])(
  "a Flask application is served by %s",
  (command) => {
    const engine = project("python", `pip install -r requirements.txt && ${command}`, {
      "requirements.txt": "Flask==3.0\r\nredis>=5 # cache\r\ngunicorn\r\nrequests\r\n",
      "templates/base.html": "<p>{% block main %}none{% endblock %}</p>\n",
      "templates/list.html":
        "{% extends 'base.html' %}{% block main %}{% for x in all %}{{ x.name|upper }}{% if not loop.last %},{% endif %}{% endfor %} {{ url_for('count', by=2) }}{% endblock %}",
      "app.py": [
        "from flask import Flask, render_template, request",
        "import redis",
        "app = Flask(__name__)",
        '@app.post("/count/<int:by>")',
        'def count(by): return {"n": redis.Redis(request.json["host"]).incr("n", by)}, 201',
        '@app.route("/")',
        'def index(): return render_template("list.html", all=[{"name": n} for n in request.args.getlist("n")])',
        'if __name__ == "__main__": app.run(port=80)',
      ].join("\r\n"),
    })
    const post = (host: string) =>
      engine.sh(
        "app",
        `python -c 'import requests; r = requests.post("http://localhost/count/5", json={"host": "${host}"}); print(r.status_code, r.text)'`,
      )
    expect(engine.sh("app", "curl -s 'localhost/?n=a&n=%3Cb'"), engine.log("app")).toBe("<p>A,&lt;B /count/2</p>")
    expect(post("redis")).toBe('201 {"n":5}\n\n')
    expect(post("localhost")).toMatch(/^500/)
    expect(engine.log("app")).toContain("ConnectionError: Error 111 connecting to localhost:6379. Connection refused.")
  },
)

test("Python serves a folder, and says which packages it lacks", () => {
  const engine = project("python", "python -m http.server", { "index.html": "hello" })
  expect(engine.sh("app", "curl -s localhost:8000")).toBe("hello")
  expect(engine.sh("app", "pip install numpy; python -c 'import numpy'; echo $?")).toMatch(
    /NOT installed.*numpy\nTraceback.*ModuleNotFoundError: No module named 'numpy'\nnote: the simulation could not install numpy\n1\n/s,
  )
})

test("bcrypt hashes and compares without native code", () => {
  const script =
    'const b = require("bcrypt"); b.hash("a", 10).then(async (hash) => console.log(await b.compare("a", hash), b.compareSync("b", hash)))'
  expect(new ByHand().up("app", "node", idle).sh("app", `npm i bcrypt > /dev/null 2>&1; node -e '${script}'`)).toBe(
    "true false\n",
  )
})

test("Flask keeps a signed session, flashes once, and reads its .env", () => {
  const engine = project("python", "pip install flask flask-cors python-dotenv && flask run", {
    ".env": "KEY='a b' ",
    "app.py": `import os
from dotenv import load_dotenv
from flask import Flask, flash, render_template_string, session
from flask_cors import CORS
load_dotenv()
site = Flask(__name__)
site.secret_key = os.environ["KEY"]
CORS(site)
@site.route("/")
def count():
    session["n"] = session.get("n", 0) + 1
    flash("visit")
    return render_template_string("{% with all = get_flashed_messages() %}{{ all|join }}{% endwith %} {{ session.n }}")
`,
  })
  const first = engine.sh("app", "curl -si localhost:5000")
  const [cookie = ""] = /session=[^;]*/.exec(first) ?? []
  expect(first).toContain("Access-Control-Allow-Origin: *")
  expect(engine.sh("app", `curl -s -H 'Cookie: ${cookie}' localhost:5000`)).toBe("visit 2")
  expect(engine.sh("app", `curl -s -H 'Cookie: ${cookie}0' localhost:5000`)).toBe("visit 1")
})

test("what psycopg2 has not committed is lost", () => {
  const engine = project("python", "pip install psycopg2-binary; sleep inf", {
    "a.py": `import psycopg2
connect = lambda: psycopg2.connect(host="db", user="postgres", password="secret")
with connect() as db:
    db.cursor().execute("create table t (n int); insert into t values (1)")
db.cursor().execute("insert into t values (2)")
db.close()`,
  })
  expect(engine.sh("app", "python a.py") + engine.sh("db", "psql -U postgres -Atc 'select n from t'")).toBe("1\n")
})

test("PyMongo logs in, stores and finds", () => {
  const Env = ["MONGO_INITDB_ROOT_USERNAME=root", "MONGO_INITDB_ROOT_PASSWORD=secret"]
  const engine = new ByHand().up("db", "mongo", { Env })
  const source = `import sys
from bson.objectid import ObjectId
from pymongo import MongoClient
todos = MongoClient("mongodb://root:%s@${engine.state("db")?.Addresses?.[0]?.IPAddress}/" % sys.argv[1]).shop.todos
first = todos.insert_many([{"n": n, "tags": [1.5, None]} for n in (1, 2)]).inserted_ids[0]
print(todos.update_one({"_id": ObjectId(str(first))}, {"$inc": {"n": 5}}).modified_count, list(todos.find({}, {"_id": 0}).sort("n", -1)))`
  engine.up("app", "python", idle, { "/app/a.py": source })
  expect(engine.sh("app", "pip install pymongo > /dev/null; python a.py secret")).toBe(
    "1 [{'n': 6, 'tags': [1.5, None]}, {'n': 2, 'tags': [1.5, None]}]\n",
  )
  expect(engine.sh("app", "python a.py wrong")).toContain("OperationFailure: Authentication failed.")
})

test.for([
  ["python a.py", ""],
  ["python -u a.py", "begun\n"],
  ["PYTHONUNBUFFERED=1 python a.py", "begun\n"],
] as const)("what Python prints reaches the log at once only if it is asked to: %s", ([command, log]) => {
  expect(project("python", command, { "a.py": 'import time\nprint("begun")\ntime.sleep(99)' }).log("app")).toBe(log)
})
