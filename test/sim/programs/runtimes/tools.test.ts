import { readFileSync } from "node:fs"
import { expect, test } from "vitest"
import { bytesOf, textOf } from "../../../../core/files/bytes.ts"
import { ByHand } from "../../docker/by-hand.ts"

function project(files: Readonly<Record<string, string | object>>, image = "node:22"): (script: string) => string {
  const placed = Object.entries(files).map(([name, content]) => [
    `/app/${name}`,
    bytesOf(typeof content === "string" ? content : JSON.stringify(content)),
  ])
  const engine = new ByHand().up(
    "app",
    image,
    { Cmd: ["sleep", "inf"], WorkingDir: "/app" },
    Object.fromEntries(placed),
  )
  return (script) => textOf(engine.sh("app", script))
}

const typed = (ending: string) => ({
  "src/main.ts": `import path from "path"\nimport { greet, type User } from "./lib/greet${ending}"\nconsole.log(greet({ name: path.basename("/ann") } as User))`,
  "src/lib/greet.ts":
    'export interface User { name: string }\nexport const greet = (user: User): string => "hi " + user.name',
})
const devDependencies = { typescript: "^5", "ts-node": "^10", tsx: "^4", "@types/node": "*" }

test.for([
  ["commonjs", "commonjs", ""],
  ["module", "NodeNext", ".js"],
] as const)("tsc, ts-node and tsx run a project of the type %s", ([type, module, ending]) => {
  const sh = project({
    ...typed(ending),
    "package.json": { type, devDependencies },
    "base.json": { compilerOptions: { module, esModuleInterop: true } },
    "tsconfig.json":
      '{ "extends": "./base", // why\n "compilerOptions": { "outDir": "dist", }, "include": ["src/**/*"] }',
  })
  sh("npm install")
  expect(sh("npx tsc && node dist/main.js")).toBe("tsc: the simulation does not check types\nhi ann\n")
  expect(sh("npx ts-node src/main.ts; npx tsx watch src/main.ts; node --import tsx src/main.ts")).toBe(
    "hi ann\n".repeat(3),
  )
  expect(sh("printf '\\nlet = = 1' > src/bad.ts; npx tsc; echo $?")).toMatch(/src\/bad.ts\(2,\d+\): error.*\n2\n$/)
  expect(sh("printf '@Get()\\nclass A {}' > src/bad.ts; npx tsx src/bad.ts")).toMatch(
    /without experimentalDecorators .* is not simulated/,
  )
})

test("Node removes types by itself from 22.18 on, and lines stay where they are", () => {
  const files = {
    ...typed(".ts"),
    "fail.ts": "type A = 1\ninterface B {\n}\nthrow new Error()",
    "enum.ts": "enum A { b }",
  }
  const sh = project(files)
  expect(sh("node src/main.ts")).toBe("hi ann\n")
  expect(sh("node fail.ts")).toContain("/app/fail.ts:4:")
  expect(sh("node enum.ts")).toContain("ERR_UNSUPPORTED_TYPESCRIPT_SYNTAX")
  expect(project(files, "node:20")("node fail.ts")).toContain("SyntaxError")
})

test("node --test runs the tests, and fails with them", () => {
  const sh = project({
    "test/a.js": `const { describe, it, beforeEach } = require("node:test"), assert = require("assert")
      describe("list", () => { let all; beforeEach(() => { all = [1] })
        it("grows", async () => assert.equal(all.push(await 2), 2)); it.skip("later"); it("is new", (t, done) => done(all[1])) })`,
    "b.test.mjs": `import test from "node:test"
      test("outer", async (t) => { await t.test("inner", () => { if (process.env.BREAK) throw new Error("broken") }) })`,
  })
  expect(sh("node --test; echo $?")).toMatch(/▶ list\n {2}✔ grows.*tests 5\n.*pass 4\n.*fail 0\n.*skipped 1\n.*\n0\n$/s)
  expect(sh("BREAK=1 node --test; echo $?")).toMatch(/Error: broken.*fail 2\n.*\n1\n$/s)
})

test("a test runner that is not simulated does not pass", () => {
  const sh = project({ "package.json": { scripts: { test: "jest --ci" }, devDependencies: { jest: "29" } } })
  expect(sh("npm install > /dev/null 2>&1; npm test; echo $?")).toMatch(/jest: not simulated: NO test has run\n1\n$/)
})

test("SQLite keeps rows in its file for all three of its libraries, and takes a transaction back", () => {
  const sh = project({
    "package.json": { dependencies: { sqlite3: "^5", "better-sqlite3": "*" } },
    "old.js": `const db = new (require("sqlite3").verbose().Database)("a.db")
      db.run('CREATE TABLE IF NOT EXISTS "todo" (id INTEGER PRIMARY KEY, fullName TEXT UNIQUE, done boolean)')
      for (const _ of "12") db.run("INSERT INTO todo (fullName, done) VALUES (?, ?)", ["é'\\\\?", 1], function (error) { console.log(error?.code ?? this.lastID) })
      db.all("SELECT * FROM todo WHERE id = $id", { $id: 1 }, (_, rows) => console.log(JSON.stringify(rows)))`,
    "new.js": `const db = require("better-sqlite3")("a.db"), add = db.prepare("INSERT INTO todo (fullName) VALUES (@name)")
      try { db.transaction(() => ["x", "x"].map((name) => add.run({ name })))() } catch { add.run({ name: "y" }) }
      console.log(new (require("node:sqlite").DatabaseSync)("a.db").prepare("select count(*) as n from todo").get())`,
  })
  expect(sh("npm install > /dev/null 2>&1; node old.js; node new.js")).toBe(
    `1\nSQLITE_CONSTRAINT\n${JSON.stringify([{ id: 1, fullName: "é'\\?", done: 1 }])}\n{ n: 2 }\n`,
  )
})

test("nodemon and pm2 start what their configurations name", () => {
  const sh = project({
    "package.json": {
      dependencies: { nodemon: "3", pm2: "5" },
      nodemonConfig: { exec: "node a.js", env: { BY: "nodemon" } },
    },
    "ecosystem.config.js": 'exports.apps = [{ script: "a.js", env_production: { BY: "pm2" } }]',
    "a.js": 'console.log("by", process.env.BY); setInterval(() => {}, 1e6)',
  })
  sh("npm install")
  expect(sh("timeout 2 node_modules/.bin/nodemon")).toContain("by nodemon")
  expect(sh("timeout 2 node_modules/.bin/pm2-runtime start ecosystem.config.js --env production")).toContain("by pm2")
})

test("nodemon leaves the program the options that are not its own", () => {
  const sh = project({ "a.js": "console.log(process.argv.slice(2).join())", "b.js": 'console.log("before")' })
  expect(sh("timeout 2 npx nodemon -L -r ./b.js a.js --port 3 -e js -- -x 4")).toContain("before\n--port,3,-x,4\n")
  expect(sh("timeout 2 npx nodemon --version")).toMatch(/^3\./)
})

test.for(["npx nodemon -i skipped.js", "node --watch-path=a.js"])(
  "%s starts a program again when its file changes",
  (watcher) => {
    const sh = project({
      "a.js":
        'console.log("first"); require("net").createServer().listen(80); require("child_process").spawn("sleep", ["99"])',
    })
    const changes = "sleep 2; echo > skipped.js; echo > b.txt; sleep 2; sed -i s/first/second/ a.js"
    expect(sh(`timeout 6 ${watcher} a.js & ${changes}; wait`).match(/first|second|[Rr]estarting|EADDR/g)).toEqual([
      "first",
      expect.stringMatching(/estarting/),
      "second",
    ])
  },
)

test("the Nest CLI compiles decorators with their type metadata", () => {
  const compilerOptions = {
    experimentalDecorators: true,
    emitDecoratorMetadata: true,
    baseUrl: ".",
    target: "es2021",
    module: "commonjs",
  }
  const sh = project({
    "package.json": { devDependencies: { "@nestjs/cli": "^11" } },
    "tsconfig.json": { compilerOptions },
    "src/marks.ts": `Reflect.metadata = (key, value) => (_, name) => console.log(name, key, [value].flat().map((one) => one?.name).join())
      export const Mark = (note: string) => (_, name, third) => console.log(note, name, typeof third)
      export class Store {}
      export interface Plain {}`,
    "src/main.ts": `import { Mark, Plain, Store } from "src/marks"
      enum Role { Guest = "guest" }
      @Mark("class")
      export class Shop {
        @Mark("field") role?: Role
        constructor(private readonly store: Store, @Mark("parameter") all: Map<string, number>) {}
        @Mark(
          "method") async find(ids: number[], plain: Plain) { throw new Error() }
      }
      new Shop().find().catch(({ stack }) => console.log(/main.js:\\d+/.exec(stack)[0]))`,
  })
  expect(sh("npm install > /dev/null 2>&1; npx nest start 2>/dev/null").split("\n")).toEqual([
    ...["role design:type String", "field role undefined"],
    ...["find design:returntype Promise", "find design:paramtypes Array,Object", "find design:type Function"],
    ...["method find object", "undefined design:paramtypes Store,Map", "parameter undefined number"],
    ...["class undefined undefined", "main.js:8", ""],
  ])
})

test("Babel's commands run and compile a project that has import without being a module", () => {
  const sh = project({
    "package.json": { devDependencies: { "@babel/cli": "7", "@babel/node": "7", "@babel/core": "7", esm: "3" } },
    "src/a.js": 'import greeting from "./lib/b"\nconsole.log(greeting)',
    "src/lib/b.js": 'export default "hi"',
  })
  const script = "npx babel-node src/a.js; node -r esm src/a.js; yarn babel src -d dist 2>/dev/null; node dist/a.js"
  expect(sh(`npm install > /dev/null 2>&1; ${script}`)).toBe("hi\nhi\nhi\n")
})

test("a tool that asks for the options of V8 is not kept waiting", () => {
  const script = 'child_process.execFile(process.execPath, ["--v8-options"], (error) => console.log(error))'
  expect(project({})(`timeout 5 node -e '${script}'`)).toBe("null\n")
})

test("fs.watch reports a file that another process creates and changes", () => {
  const sh = project({ "a.js": 'require("fs").watch(".", console.log)' })
  expect(sh("timeout 4 node a.js & sleep 1; echo > b; sleep 1; echo more > b; wait")).toBe("rename b\nchange b\n")
})

test("the locale and the time zone of this computer do not show", () => {
  const script =
    'const d = new Date(0); [d.toLocaleString(), d.toLocaleString("zz"), d.toLocaleTimeString([], { timeZone: undefined }), d.getHours(), 1234.5.toLocaleString(), "ä".localeCompare("z")].join("|")'
  const zone = process.env.TZ
  process.env.TZ = "Asia/Tokyo"
  const printed = project({})(`node -p '${script}'`)
  if (zone === undefined) delete process.env.TZ
  else process.env.TZ = zone
  expect(printed).toBe("1/1/1970, 12:00:00 AM|1/1/1970, 12:00:00 AM|12:00:00 AM|0|1,234.5|-1\n")
})

test("npm prune adds what is missing, and runs no script", () => {
  const sh = project({ "package.json": { dependencies: { cors: "2" }, scripts: { postinstall: "touch ran" } } })
  expect(sh("npm prune > /dev/null 2>&1; ls ran 2> /dev/null; node -p 'typeof require(`cors`)'")).toBe("function\n")
})

test("better-sqlite3 follows foreign keys, and keeps a BLOB", () => {
  const sh = project({
    "package.json": { dependencies: { "better-sqlite3": "*" } },
    "a.js": `const db = require("better-sqlite3")(":memory:")
      db.exec("create table a (id integer primary key); create table b (a integer references a)")
      try { db.prepare("insert into b values (?)").run(7) } catch ({ message }) { console.log(message) }
      console.log(db.prepare("select 7 / ? as n, ? as b").get(2, Buffer.from("x")), db.pragma("table_info(b)")[0].name)`,
  })
  expect(sh("npm install > /dev/null 2>&1; node a.js")).toBe(
    "FOREIGN KEY constraint failed\n{ n: 3.5, b: <Buffer 78> } a\n",
  )
})

const sqlite = (...statements: ReadonlyArray<string>): string =>
  `const db = new (require("node:sqlite").DatabaseSync)("a.db")
  const run = (sql) => { try { console.log(JSON.stringify(db.prepare(sql).all().map(Object.values))) } catch ({ message }) { console.log(message) } }
  ${statements.map((one) => (one.includes("(() =>") ? one : `run(${JSON.stringify(one)})`)).join("\n")}`

test("a SQLite file of release 0.3.0 opens with its rows, defaults and keys, and is then in SQLite's format", () => {
  const sh = project({
    "a.db": readFileSync("test/sim/programs/fixtures/sqlite-of-0.3.0.db", "utf8"),
    "a.js": sqlite(
      "select * from item",
      "insert into item (name) values ('b') returning id, done",
      "delete from item where id = 1",
    ),
    "b.js": sqlite("select count(*) from sale", "insert into item (name) values ('b')"),
  })
  expect(sh("node a.js; node b.js; head -c 15 a.db")).toBe(
    `[[1,"thé's",2.5,0,"2023-11-14 22:13:20"]]\n[[2,0]]\n[]\n[[0]]\nUNIQUE constraint failed: item.name\nSQLite format 3`,
  )
})

test("SQLite has the simulation's clock and random numbers", () => {
  const script = sqlite("select date('now'), date('now', 'localtime'), random()")
  const [first, second] = [1, 2].map(() => project({ "a.js": script })("node a.js"))
  expect(first).toMatch(/^\[\["2023-11-14","2023-11-14",-?\d+/)
  expect(second).toBe(first)
})

test("an endless SQLite query holds up only its own program", () => {
  const endless = "with recursive n(i) as (select 1 union all select i + 1 from n) select count(*) from n"
  expect(project({ "a.js": sqlite(endless) })("timeout 0.1 node a.js; echo $?")).toBe("124\n")
})

test("of two programs that write to one SQLite file at once, the later one is told that it is locked", () => {
  const finish = `setTimeout(() => { run("commit"); run("rollback"); run("select * from t") }, 2000)`
  const sh = project({
    "a.js": sqlite("create table t (a)", "begin", "insert into t values (1)", finish),
    "b.js": sqlite("insert into t values (2)"),
  })
  expect(sh("node a.js > out & sleep 1; node b.js; wait; tail -n 3 out")).toBe("[]\ndatabase is locked\n[]\n[[2]]\n")
})

test("npm install without a package.json fails, but in the images before Node 16", () => {
  const codes = ["node:15", "node:22"].map((image) => project({ a: "" }, image)("npm install 2> /dev/null; echo $?"))
  expect(codes).toEqual(["0\n", "254\n"])
})
