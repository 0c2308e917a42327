import { execFile } from "node:child_process"
import { randomBytes } from "node:crypto"
import { once } from "node:events"
import { mkdtempSync, readFileSync, rmSync, statSync } from "node:fs"
import { createServer } from "node:http"
import type { AddressInfo } from "node:net"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { promisify } from "node:util"
import type { Browser, BrowserContextOptions, Page } from "playwright-core"
import { build } from "vite"
import { afterAll, afterEach, beforeAll, describe, expect, it, onTestFinished } from "vitest"
import { serveFile } from "../../cli/page/files.ts"
import { serveCluster } from "../../cli/page/server.ts"
import { clusterAt } from "../../cli/page/watch.ts"
import { StateFolder } from "../../cli/up/state.ts"
import { digestOf } from "../../sim/session/digest.ts"
import { LiveSession } from "../../sim/session/live-session.ts"
import { packedRun, readLink } from "../../sim/session/run-link.ts"
import { loadUntilExampleRuns } from "../../testbed/page-first-load.ts"
import { faultsOfPage } from "../../tools/page-faults.mjs"
import { contents } from "../../web/page/contents.ts"
import { missingBrowser, startBrowser } from "../support/browser.ts"
import { hang_ms, until } from "../support/eventually.ts"
import { main } from "../support/processes.ts"

const cannot = missingBrowser()
/** What a page may load, compressed, before the voting app runs. */
const firstBytes_max = 600_000
/** As docs/guides/page.md has it. */
const policy = "default-src 'self'; script-src 'self' 'wasm-unsafe-eval'"
const subfolder = "/course/raft"
const screens = [
  { width: 360, height: 740, colorScheme: "light" },
  { width: 1_024, height: 768, colorScheme: "dark" },
  { width: 1_366, height: 640, colorScheme: "light" },
] as const
const laptop = { viewport: { width: 1_280, height: 800 } }
const phone = { viewport: { width: 360, height: 740 }, hasTouch: true, isMobile: true }

describe.skipIf(cannot)("Drydock in a tab, from a subfolder with a strict content policy", () => {
  let browser: Browser
  let address: string
  let isOffline = false
  let lacksInterpreters = false
  const asked: string[] = []
  const errors: string[] = []
  const server = createServer((request, response) => {
    const { url = "" } = request
    if (isOffline || !url.startsWith(subfolder)) return void request.socket.destroy()
    if (lacksInterpreters && url.endsWith(".bin")) return void response.writeHead(404).end()
    request.url = url.slice(subfolder.length)
    asked.push(request.url.replace(/^\/$/, "/index.html"))
    response.setHeader("Content-Security-Policy", policy)
    if (!serveFile("dist/web", request, response)) response.writeHead(404).end()
  })

  beforeAll(async () => {
    await build({ configFile: "web/vite.config.ts", logLevel: "error" })
    await once(server.listen(0, "127.0.0.1"), "listening")
    address = `http://127.0.0.1:${(server.address() as AddressInfo).port}${subfolder}/`
    browser = await startBrowser()
  })

  const closePages = () => Promise.all(browser.contexts().map((context) => context.close()))

  afterEach(async () => {
    await closePages()
    isOffline = lacksInterpreters = false
    expect(errors.splice(0)).toEqual([])
  })

  afterAll(async () => {
    await browser?.close()
    server.close()
  })

  /** A wait that hangs fails before its test does and names what it waited for. Each new cluster has the same seed. */
  async function prepare(page: Page): Promise<void> {
    page.setDefaultTimeout(hang_ms)
    await page.addInitScript("Math.random = () => 0.123456789")
  }

  /** A new page in the place of the last one, by default once its cluster has a leader. */
  async function open(hash = "", drawn = ".host.leader", options: BrowserContextOptions = {}): Promise<Page> {
    await closePages()
    const permissions = ["clipboard-read", "clipboard-write"]
    const page = await browser.newPage({ serviceWorkers: "block", reducedMotion: "reduce", permissions, ...options })
    page.on("pageerror", ({ message }) => errors.push(message))
    page.on("console", (message) => message.text().includes("Content Security Policy") && errors.push(message.text()))
    await prepare(page)
    await page.goto(`${address}${hash}`)
    await page.locator(drawn).first().waitFor()
    return page
  }

  const field = (page: Page) => page.getByLabel("Command", { exact: true })
  const printed = (page: Page, text: string) => page.locator(".printed").getByText(text).first().waitFor()
  const click = (page: Page, name: string) => page.getByRole("button", { name, exact: true }).click()
  const clipboard = (page: Page) => page.evaluate<string>("navigator.clipboard.readText()")

  const editorOf = (page: Page, name = "docker-stack.yml") => page.getByLabel(name, { exact: true })
  const idle = (page: Page) => page.locator(".console[data-busy=false]").waitFor()
  const done = (page: Page) => page.locator(".desk:has([data-busy=false]) .until.done").waitFor()
  const atStep = (page: Page, place: string) => page.getByRole("heading", { name: place }).waitFor()

  /** Whether all of an element is on the screen, without scrolling it or what is around it. */
  const isWhole = (page: Page, selector: string) =>
    page.evaluate<boolean>(`(() => {
      const element = document.querySelector("${selector}")
      const { top, bottom } = element.getBoundingClientRect()
      for (let around = element; around !== document.body; around = around.parentElement) {
        const frame = around.getBoundingClientRect()
        if (getComputedStyle(around).overflowY !== "visible" && (top < frame.top - 1 || bottom > frame.bottom + 1)) return false
      }
      return element.scrollHeight <= element.clientHeight + 1
    })()`)

  /** Clicks each command of the lesson's step, and waits until that is done. */
  async function finishStep(page: Page): Promise<void> {
    for (const command of await page.locator(".lesson .command").all()) await command.click()
    await done(page)
  }

  async function deploy(page: Page, text: string): Promise<void> {
    await editorOf(page).fill(text)
    await click(page, "Deploy")
  }

  async function type(page: Page, line: string): Promise<void> {
    await field(page).fill(line)
    await page.keyboard.press("Enter")
  }

  async function share(page: Page, choice: string): Promise<void> {
    await page.getByText("Share", { exact: true }).click()
    await click(page, choice)
  }

  /** Not by the notice, which goes after a while. */
  async function copied(page: Page, choice: string): Promise<string> {
    await page.evaluate("navigator.clipboard.writeText('')")
    await share(page, choice)
    if (choice === "Copy run as link") await click(page, "Copy")
    await until(async () => (await clipboard(page)) !== "")
    return clipboard(page)
  }

  async function lookAt(page: Page, { width, height, colorScheme }: (typeof screens)[number]): Promise<void> {
    await page.setViewportSize({ width, height })
    await page.emulateMedia({ colorScheme })
    await page.evaluate("new Promise((resolve) => requestAnimationFrame(() => requestAnimationFrame(resolve)))")
  }

  it("replaces the demo with a pasted file, in an editor of at least 50 columns", async () => {
    const page = await open("", ".host.leader", { viewport: { width: 1_280, height: 720 } })
    await printed(page, "Creating service shop_vote")
    const editor = page.getByLabel("docker-stack.yml", { exact: true })
    await editor.fill(`services:\n  own: { image: nginx }\n#${"-".repeat(49)}\n`)
    expect(
      await page.evaluate(
        "(({ scrollWidth, clientWidth }) => scrollWidth - clientWidth)(document.querySelector('.editor textarea'))",
      ),
    ).toBe(0)
    await click(page, "Deploy")
    await printed(page, "Removing service shop_vote")
    await printed(page, "Creating service shop_own")
  })

  it.each([
    [
      "an internal network",
      "services: { own: { image: nginx, networks: [backend] } }\nnetworks: { backend: { internal: true } }",
      "shop_own 1/1",
    ],
    ["a global db", "services: { db: { image: nginx, ports: ['5000:80'], deploy: { mode: global } } }", "shop_db 6/6"],
  ])("replaces the demo with a file that cannot update it: %s", async (_, text, service) => {
    const page = await open()
    await page.getByLabel("Speed").selectOption("5")
    await deploy(page, text)
    await page.getByText(service).waitFor()
    expect(await page.locator(".services li").count()).toBe(1)
  })

  it("shows what a link holds before it is copied, and gives its recipient no file that would remove the services", async () => {
    const page = await open()
    const own = `image: redis, command: [--requirepass, Redis_Pass_2025], environment: { DSN: "blog:App_Pass_2025@tcp(db)" }`
    const check = "healthcheck: { test: redis-cli -a Redis_Pass_2025 ping, interval: 1s }"
    await deploy(page, `services: { own: { ${own}, ${check} } }`)
    await page.getByText("shop_own 1/1").waitFor()
    await type(page, "docker run --rm busybox echo mysql -pRoot_Secret_2024")
    await printed(page, "mysql")
    await idle(page)
    await page.evaluate("navigator.clipboard.writeText('')")
    await share(page, "Copy run as link")
    const preview = page.getByRole("dialog")
    await preview.getByRole("region", { name: "Commands" }).getByText("# create container").waitFor()
    await preview.getByRole("region", { name: "Values" }).getByText("Env: DSN=hidden-").waitFor()
    expect(await preview.innerText()).not.toMatch(/Pass|Secret_|blog/)
    await preview.getByRole("checkbox", { name: "Include my values" }).check()
    await preview.getByRole("alert").getByText("can read every password").waitFor()
    await preview.getByRole("region", { name: "Values" }).getByText("Env: DSN=blog:App_Pass_2025").waitFor()
    expect(await clipboard(page)).toBe("")
    await click(page, "Copy")
    await until(async () => (await clipboard(page)) !== "")
    const withValues = new URL(await clipboard(page)).hash

    // The next link has no values again.
    const { hash } = new URL(await copied(page, "Copy run as link"))
    expect(JSON.stringify(await readLink(hash.slice(1)))).not.toMatch(/Pass|Secret_|blog/)
    expect(await editorOf(await open(withValues)).inputValue()).toContain("Redis_Pass_2025")

    const again = await open(hash)
    await again.getByText("shop_own 1/1").waitFor()
    expect(await editorOf(again).inputValue()).toMatch(/^# A link or recording has no stack file/)
    expect(await again.getByRole("button", { name: "Deploy" }).isDisabled()).toBe(true)
  })

  it("offers a recording for a run that is too long for a link", async () => {
    const page = await open("#lesson=images", ".lesson")
    await editorOf(page, "site/Dockerfile").fill(randomBytes(60_000).toString("base64").replace(/.{76}/g, "$&\n"))
    await share(page, "Copy run as link")
    await page.getByRole("checkbox", { name: "Include my values" }).check()
    const offer = page.getByRole("alert").filter({ hasText: "too long for a link" })
    const [download] = await Promise.all([page.waitForEvent("download"), offer.getByRole("button").click()])
    expect(download.suggestedFilename()).toBe("drydock.jsonl")
  })

  it("tells sender and recipient how a link differs, and shows a recording of that run as it is", async () => {
    const page = await open("#lesson=containers", ".lesson")
    await type(page, "docker swarm init; echo 'events {} http { server { listen 80; } }' | docker config create own -")
    await type(page, "for i in 1 2 3 4; do docker service create -d --name broken$i busybox sh -c 'exit 3'; done")
    await type(page, "docker service create -d --name web --config src=own,target=/etc/nginx/nginx.conf nginx")
    await page.getByText("web 1/1").waitFor()
    const [download] = await Promise.all([page.waitForEvent("download"), share(page, "Save as recording")])
    const file = { name: "run.jsonl", mimeType: "text/plain", buffer: readFileSync(await download.path()) }
    const difference =
      /^The service broken1 does not work in the original run, but works in the link.*Include my values/
    await share(page, "Copy run as link")
    await page.getByRole("dialog").getByRole("alert").getByText(difference).waitFor()
    await click(page, "Close")

    const again = await open(new URL(await copied(page, "Copy run as link")).hash, ".host.leader", laptop)
    await again.getByRole("alert").getByText(difference).waitFor()
    expect(await isWhole(again, ".differences")).toBe(true)
    const [chooser] = await Promise.all([again.waitForEvent("filechooser"), share(again, "Open a recording")])
    await chooser.setFiles(file)
    await again.waitForURL(/#recording=/)
    await again.getByText("web 1/1").waitFor()
    await again.reload()
    await type(again, "docker config inspect --pretty own")
    await printed(again, "listen 80")
  })

  it("shows the recording that its server has, but only with the token", async () => {
    const session = new LiveSession({ seed: "own", managers: 1, workers: 0, start: 1_767_225_600_000 })
    session.converge()
    session.request({ op: "config.create", spec: { Name: "own", Data: btoa("tomato") } })
    const run = {
      options: session.options,
      entries: session.log.entries,
      end: { ...session.moment, digest: digestOf(session) },
    }
    const served = await serveCluster("dist/web", { socketPath: join(tmpdir(), "drydock-none.sock") }, 0, run)
    onTestFinished(served.close)
    const page = await browser.newPage({ serviceWorkers: "block" })
    await prepare(page)
    await page.goto(`${served.url}0`)
    await page.getByRole("alert").getByText("no longer open").waitFor()
    await page.goto(served.url)
    await type(page, "docker config inspect --pretty own")
    await printed(page, "tomato")
  })

  it("copies a slide with its theme", async () => {
    const page = await open("?theme=dark#story=election", ".host")
    expect(await copied(page, "Copy for slides")).toContain("?embed&amp;theme=dark#story=election")
  })

  it("keeps the shell's variables over a reload, and steps through the past second by second", async () => {
    const page = await open()
    await type(page, "export COUNT=3; echo exported")
    await printed(page, "exported")
    await idle(page)
    await page.reload()
    await deploy(page, "services:\n  own:\n    image: nginx\n    deploy:\n      replicas: $COUNT\n")
    await page.getByText("shop_own 3/3").waitFor()

    for (let seconds = 0; seconds < 3; seconds++) await click(page, "+1 s")
    await page.getByRole("slider", { name: "Moment" }).press("Home")
    await page.locator(".timeline output").getByText("0.00 s", { exact: true }).waitFor()
    await click(page, "+1 s")
    await page.locator(".timeline output").getByText("1.00 s", { exact: true }).waitFor()
    await page.getByText("As it was:").waitFor()
  })

  it("sends what is typed after a click to the prompt, and keeps a finished step done", async () => {
    const page = await open("#lesson=lost-leader", ".lesson")
    await page.getByLabel("Speed").selectOption("5")
    await page.locator(".sentence").click()
    await page.keyboard.type("docker node ls\n")
    await done(page)
    await click(page, "Next")
    await page.keyboard.type("for one in $leader; do drydock machine crash $one; done\n")
    await done(page)
    await atStep(page, "2 of 6")
    await page.getByRole("button", { name: "Pause" }).waitFor()
    for (const [button, place] of [
      ["Back", "1 of 6"],
      ["Next", "2 of 6"],
      ["Next", "3 of 6"],
    ] as const) {
      await click(page, button)
      await atStep(page, place)
      await done(page)
    }
  })

  it("keeps a learner's edits when a link names another step, and gives an earlier step its own cluster", async () => {
    const page = await open("#lesson=images", ".lesson")
    const editor = editorOf(page, "site/Dockerfile")
    const edited = `${await editor.inputValue()}# mine\n`
    await editor.fill(edited)
    page.on("dialog", (dialog) => dialog.accept())
    for (const step of [3, 2]) {
      await page.goto(`${address}#lesson=images&step=${step}`)
      await atStep(page, `${step} of 5`)
      await until(async () => (await editor.inputValue()) === edited)
    }
    for (const command of await page.locator(".lesson .command").all()) await command.click()
    await done(page)
    expect(await page.getByRole("log").innerText()).not.toContain("already in use")
  })

  it("asks before a link to an earlier step discards a learner's work, and has a link to each step", async () => {
    const page = await open("#lesson=containers", ".lesson")
    await finishStep(page)
    await click(page, "Next")
    expect(await copied(page, "Copy link to this step")).toBe(`${address}#lesson=containers&step=2`)
    for (const [isAgreed, place] of [
      [false, "2 of 6"],
      [true, "1 of 6"],
    ] as const) {
      const asked = page.waitForEvent("dialog").then((dialog) => (isAgreed ? dialog.accept() : dialog.dismiss()))
      await page.evaluate("setTimeout(() => (location.hash = 'lesson=containers&step=1'))")
      await asked
      await page.waitForURL(new RegExp(`step=${place[0]}$`))
      await atStep(page, place)
      expect((await page.getByRole("log").innerText()).includes("hello-world")).toBe(!isAgreed)
    }
  })

  it("holds the clock of the lesson on partitions whichever button is pressed, and goes on with its next step", async () => {
    const page = await open("#lesson=partition&step=2", ".lesson")
    await atStep(page, "2 of 6")
    const moment = () => page.locator(".timeline output").innerText()
    await finishStep(page)
    const held = await moment()
    await click(page, "Back")
    await atStep(page, "1 of 6")
    await click(page, "Next")
    await click(page, "Go on")
    await atStep(page, "3 of 6")
    for (const name of ["Go on", "Step", "+1 s"])
      expect(await page.getByRole("button", { name, exact: true }).isDisabled(), name).toBe(true)
    await page.getByLabel("Speed").selectOption("20")
    await page.locator(".sentence").click()
    await page.keyboard.press("Space")
    await finishStep(page)
    expect(await moment()).toBe(held)
    await click(page, "Go on")
    await atStep(page, "4 of 6")
    await done(page)
  })

  it("starts the lesson on partitions again for a learner who comes back to a moment that is over", async () => {
    const page = await open("#lesson=partition&step=3", ".lesson")
    await atStep(page, "3 of 6")
    await click(page, "Next")
    await page.getByRole("button", { name: "Pause" }).waitFor()
    page.on("dialog", (dialog) => dialog.accept())
    await Promise.all([page.waitForEvent("load"), click(page, "Back")])
    await atStep(page, "3 of 6")
    await finishStep(page)
  })

  it("judges a step by the command that was typed, and not by its other requests", async () => {
    const page = await open("#lesson=lost-leader", ".lesson")
    await page.getByLabel("Speed").selectOption("20")
    await type(page, "docker service scale shop_vote=3; echo scaled $?")
    await printed(page, "scaled 0")
    await idle(page)
    expect(await page.locator(".until.done").count()).toBe(0)
    await finishStep(page)
  })

  it.each([
    ["lost-leader", "5 of 6", "docker stack deploy -c docker-stack.yml shop"],
    [
      "own-program",
      "3 of 5",
      "sed -i s/Hello/Ahoy/ app/server.js; docker build -t app:2 app; docker rm -f app; docker run -d --name app -p 3000:3000 app:2; until curl -s localhost:3000; do sleep 1; done",
    ],
  ])("accepts another right answer in the lesson %s, %s", async (lesson, place, answer) => {
    const page = await open(`#lesson=${lesson}&step=${place[0]}`, ".lesson")
    await atStep(page, place)
    await page.getByLabel("Speed").selectOption("20")
    await type(page, answer)
    await done(page)
  })

  it("joins a swarm through a host's name, and refuses a context that it does not have", async () => {
    const page = await open("#lesson=first-swarm&step=2", ".lesson")
    await atStep(page, "2 of 6")
    await type(
      page,
      "for n in 2 3; do docker -H node$n swarm join --token $(docker swarm join-token -q manager) node1:2377; done",
    )
    await done(page)
    await type(page, "docker --context node2 run busybox true; DOCKER_CONTEXT=node3 docker ps")
    for (const name of ["node2", "node3"]) await printed(page, `context "${name}": context not found`)
  })

  it("lets a learner who has tried the help's container clean up", async () => {
    const page = await open("#lesson=containers&step=6", ".lesson")
    await atStep(page, "6 of 6")
    await type(page, "docker run -it busybox")
    await click(page, "detach")
    await idle(page)
    await finishStep(page)
  })

  it("deploys the example after a reload that came before its deploy", async () => {
    const page = await browser.newPage({ serviceWorkers: "block" })
    await prepare(page)
    await page.goto(`${address}#lesson=lost-leader`)
    await page.getByText("shop_vote 2/2").waitFor()
    // The visit is cut where the page has only read from the cluster.
    await page.addInitScript(`for (const [key, text] of Object.entries(sessionStorage)) {
      const visit = JSON.parse(text)
      const { entries } = visit.run
      entries.length = entries.findIndex(({ input }) => input.request.op === "stack.deploy" && !input.request.preview)
      visit.run.from = entries.at(-1).at
      sessionStorage.setItem(key, JSON.stringify(visit))
    }`)
    await page.reload()
    await page.getByText("shop_vote 2/2").waitFor()
  })

  it("stops at the end of an embedded story, however often Next is clicked", async () => {
    const page = await open("?embed#story=election", ".host")
    const { x = 0, y = 0 } = (await page.getByRole("button", { name: "Next" }).boundingBox()) ?? {}
    for (let clicks = 0; clicks < 14; clicks++) {
      await page.mouse.click(x + 20, y + 10)
      if (clicks >= 8) expect(page.url()).toMatch(/step=8$/)
    }
  })

  it("remembers the theme over a reload", async () => {
    const page = await open("#story=election", ".host", { colorScheme: "light" })
    await click(page, "Light or dark")
    await page.reload()
    await page.locator(".host").first().waitFor()
    expect(await page.evaluate("document.documentElement.style.colorScheme")).toBe("dark")
  })

  it("shows compose's containers whole on a laptop, and what has happened to them on a phone", async () => {
    const page = await open("#lesson=applications", ".lesson", laptop)
    await finishStep(page)
    expect(await isWhole(page, ".card")).toBe(true)
    const small = await open("#lesson=applications", ".lesson", phone)
    await finishStep(small)
    expect((await small.getByRole("log").innerText()).match(/ Start\w*/g)).toEqual(Array(5).fill(" Started"))
  })

  it("counts what was done in a step before a reload, and then sends every letter to the prompt", async () => {
    const page = await open("#lesson=storage", ".lesson")
    await page.locator(".lesson .command").first().click()
    await printed(page, "Downloaded newer image")
    await idle(page)
    await page.reload()
    await idle(page)
    await page.keyboard.type("for i in 1; do docker run --rm busybox ls /list; done\n")
    await done(page)
    expect(await page.locator("header").isVisible()).toBe(true)
  })

  it("runs the steps before a link's without Next, and stops them at ctrl-C", async () => {
    const page = await open("#lesson=lost-leader&step=6", ".lesson")
    await page.getByText("Running the steps before step 6").waitFor()
    await click(page, "Pause")
    expect(await page.getByRole("button", { name: "Next" }).isDisabled()).toBe(true)
    await field(page).press("Control+c")
    await page.getByText("Running the steps").waitFor({ state: "detached" })
    expect(await page.getByRole("button", { name: "Next" }).isDisabled()).toBe(false)
  })

  it("shows a job that has completed as the terminal screen does", async () => {
    const page = await open()
    await type(page, "docker service create -d --name once --mode replicated-job busybox true")
    await page.locator(".services li:not(.short)").getByText("once 1/1 complete").waitFor()
  })

  it("shows the election on a phone, when a lesson's command crashes the leader", async () => {
    const page = await open("#lesson=lost-leader&step=2", ".lesson", phone)
    await atStep(page, "2 of 6")
    await page.locator(".lesson .command").tap()
    await done(page)
    const { y = -1, height = 0 } = (await page.locator(".board").boundingBox()) ?? {}
    expect([y >= -1, y + height <= phone.viewport.height + 1]).toEqual([true, true])
  })

  it("has no letters that are small, faint, cut off or covered in any step of a story", async () => {
    const page = await open("#story=none", ".refusal")
    const stories = Object.values(contents)
      .flat()
      .filter(({ address }) => address.startsWith("#story="))
    // The browser ignores a page that changes its address hundreds of times in a few seconds.
    await page.evaluate("history.replaceState = () => {}")
    const faults: string[] = []
    for (const screen of screens) {
      await lookAt(page, screen)
      for (const { address, title } of stories) {
        // Without a pause between steps, the browser paints only the last.
        const found = await page.evaluate<string[]>(`(async () => {
          location.hash = "${address}"
          while (document.querySelector("h1").textContent !== ${JSON.stringify(title)}) await new Promise((resolve) => setTimeout(resolve))
          const found = []
          for (const button of document.querySelectorAll(".track button")) {
            button.click()
            for (let turns = 0; turns < 5; turns++) await null
            const faults = button.ariaCurrent === "step" ? (${faultsOfPage})() : ["it is not shown"]
            found.push(...faults.map((fault) => button.ariaLabel + ": " + fault))
          }
          return found
        })()`)
        faults.push(...found.map((fault) => `${screen.width} px, ${address}, ${fault}`))
      }
    }
    expect(faults).toEqual([])
  })

  it("has no unreadable text with 100 nodes either, and the keyboard can select a node", async () => {
    const options = { seed: "many", managers: 3, workers: 97, start: 1_767_225_600_000 }
    const page = await open(`#${await packedRun({ options, entries: [] })}`)
    await click(page, "Pause")
    await page.getByRole("button", { name: "Go on" }).waitFor()
    await page.getByRole("button", { name: "worker1:" }).press("ArrowRight")
    await page.keyboard.press("Enter")
    await page.getByRole("region", { name: "worker2" }).waitFor()
    for (const screen of screens) {
      await lookAt(page, screen)
      expect(await page.evaluate(faultsOfPage)).toEqual([])
    }
  })

  it("opens a lesson at a step, also in a slide, keeps its state over a reload, and restarts for another slide", async () => {
    const page = await open("?embed#lesson=partition&step=3", ".lesson")
    await page.getByRole("heading", { name: "3 of 6" }).waitFor()
    await page.locator(".lesson .command").click()
    const state = async () => {
      await page.locator(".until.done").waitFor()
      await page.getByRole("button", { name: "Go on" }).waitFor()
      return page.locator(".leader .entry:not(.sure), .timeline output").allTextContents()
    }
    const before = await state()
    expect(before).toContain("1network solo")
    await page.reload()
    expect(await state()).toEqual(before)
    await click(page, "Next")
    await page.locator(".until.done").waitFor()
    expect(page.url()).toBe(`${address}?embed#lesson=partition&step=4`)
    await page.goto(`${address}?embed#lesson=partition&step=1`)
    await page.getByRole("heading", { name: "1 of 6" }).waitFor()
    expect(await page.getByRole("log").innerText()).not.toContain("machine cut")
  })

  it("runs docker commands, and another manager leads when the leader is cut off", async () => {
    const page = await open()
    await type(page, "docker stack deploy -c docker-stack.yml shop")
    await page.getByText("shop_vote 2/2").waitFor()
    const leader = await page.locator(".host.leader").getAttribute("data-name")
    await page.locator(".host.leader").click()
    await click(page, "Cut off")
    await page.locator(".members .gap").waitFor()
    await page.getByLabel("Speed").selectOption("1")
    await page.locator(`.host.leader:not([data-name="${leader}"])`).waitFor()
  })

  it("gives the prompt back when a container that ignores ctrl-C is detached", async () => {
    const page = await open()
    await page.getByLabel("Command", { exact: true }).fill("docker run -it alpine sleep 1000")
    await page.keyboard.press("Enter")
    await click(page, "detach")
    await page.waitForSelector('.console:not([data-busy="true"])')
    await type(page, "docker ps --format '{{.Image}} is {{.State}}'")
    await page.getByText("alpine is running").waitFor()
  })

  it("runs a stack before it has loaded 600 kB", async () => {
    asked.length = 0
    const page = await browser.newPage()
    await prepare(page)
    await loadUntilExampleRuns(page, address)
    const bytes = asked.reduce((sum, url) => sum + statSync(`dist/web${url}.br`).size, 0)
    console.log(`${bytes} bytes in ${asked.length} files`)
    expect(bytes).toBeLessThan(firstBytes_max)
    await idle(page)
    expect(await page.locator(".console").innerText()).not.toMatch(/error|not loaded/i)
  })

  it("explains what is wrong, with code that the first load leaves out", async () => {
    const page = await open()
    await type(page, "docker service create --name lost --detach --constraint node.labels.zone==moon nginx")
    await page.getByText("lost 0/1").waitFor()
    await type(page, "drydock why lost")
    await printed(page, "fix: label a node that qualifies")
  })

  it("shows the past, and a run again after a reload and from its link", async () => {
    const page = await open()
    await type(page, "docker service create --name web --detach nginx; echo kept > note; ls")
    await printed(page, "note")
    await idle(page)
    await page.getByText("web 1/1").waitFor()
    await click(page, "Pause")
    await page.getByRole("button", { name: "Go on" }).waitFor()
    await page.reload()
    await page.getByText("web 1/1").waitFor()
    await page.getByRole("button", { name: "Go on" }).waitFor()
    await printed(page, "note")
    await type(page, "cat note")
    await printed(page, "kept")
    await page.getByRole("slider", { name: "Moment" }).press("Home")
    await page.getByText("As it was:").waitFor()
    expect(await page.getByText("web 1/1").count()).toBe(0)
    const again = await open(new URL(await copied(page, "Copy run as link")).hash)
    await again.getByText("web 1/1").waitFor()
    expect(await editorOf(again).inputValue()).toContain("Cats or dogs?")
  })

  it("a lesson sees when its steps are done", async () => {
    const page = await open("#lesson=first-swarm", ".host")
    await page.getByLabel("Speed").selectOption("5")
    for (let step = 0; step < 6; step++) {
      await page.locator(".until:not(.done)").waitFor()
      for (const command of await page.locator(".lesson .command").all()) await command.click()
      await page.locator(".until.done").waitFor()
      if (step < 5) await click(page, "Next")
    }
  })

  it("explains a Raft election, by keyboard, with a URL for each step", async () => {
    const page = await open("#lesson=election", ".choices button", { reducedMotion: "no-preference" })
    await page.getByRole("button", { name: /^S1, .*ring \d+ % full/ }).focus()
    await page.keyboard.press("2")
    await page.getByText("Right.").waitFor()
    await page.locator(".timeline .main:focus").waitFor()
    await page.locator(".host.candidate").waitFor()
    await click(page, "Step 2 of 8")
    await page.keyboard.press("ArrowRight")
    await page.getByRole("img", { name: "S2, leader, term 1" }).waitFor()
    expect(page.url()).toBe(`${address}#story=election&step=3`)
    await share(page, "Show QR code")
    await page.getByRole("img", { name: "QR code" }).waitFor()
    await click(page, "Close")
    await page.keyboard.press("f")
    await page.locator("header").waitFor({ state: "hidden" })
    const slide = await open("?embed#story=election&amp;step=3")
    expect(slide.url()).toBe(`${address}?embed#story=election&step=3`)
    expect(await slide.locator("header").isVisible()).toBe(false)
  })

  it("has a terminal that wraps, copies, pastes, buffers typed lines, and sends input to a container", async () => {
    const page = await open("#lesson=containers", ".console")
    const long = `true ${"word ".repeat(60)}`
    await type(page, long)
    await type(page, "docker version | grep Client")
    await printed(page, "Client: Drydock")
    expect((await page.getByRole("log").textContent())?.split(long).length).toBe(2)
    await page
      .locator(".printed")
      .getByText("Client: Drydock")
      .dblclick({ position: { x: 5, y: 5 } })
    await page.keyboard.press("Control+c")
    await field(page).click()
    await page.keyboard.press("Control+v")
    await until(async () => (await field(page).inputValue()) === "Client")
    await page.keyboard.press("Control+c")
    await page.keyboard.type("docker run -it --rm busybox\necho $((6*7)) is the answer\n")
    await printed(page, "42 is the answer")
    await page.keyboard.type("exit\n")
    await idle(page)
  })

  it("runs JavaScript and Python in containers, and fetches each interpreter only then", async () => {
    const from = asked.length
    const page = await open()
    const fetched = (name: string) => asked.slice(from).some((url) => url.includes(name))
    expect(fetched(".bin")).toBe(false)
    await type(
      page,
      `docker run --rm node node -e 'n = 0; try { (f = () => f(n++))() } catch (e) { console.log(e.name, n > 1e4 && 6 * 7) }'`,
    )
    await printed(page, "RangeError 42")
    expect([fetched("quickjs"), fetched("micropython")]).toEqual([true, false])
    await idle(page)
    await type(
      page,
      `docker run --rm python python -c 'f = lambda n: n and 1 + f(n - 1); print("Python says", f(900) - 858)'`,
    )
    await printed(page, "Python says 42")
    expect(fetched("/sqlite-")).toBe(false)
    await idle(page)
    const query = `print("SQLite says", sqlite3.connect("a").execute("select 6 * 7").fetchone())`
    await type(page, `docker run --rm python python -c 'import sqlite3; ${query}'`)
    await printed(page, "SQLite says (42,)")
    await idle(page)
    const script = `db.c.insertOne({ a: [{ n: 6 }] }); print("MongoDB says", db.c.count({ "a.n": 6 }) * 42)`
    await type(page, `docker run -d --name db mongo; sleep 1; docker exec db mongosh --eval '${script}'`)
    await printed(page, "MongoDB says 42")
  })

  it("replays a run recorded in Node, and shows an error instead of a cluster for an invalid link", async () => {
    const session = new LiveSession({ seed: "same", managers: 3, workers: 2, start: 1_767_225_600_000 })
    session.cluster.converge()
    session.apply({ type: "crash", host: session.cluster.leader() ?? "" })
    session.cluster.run(20_000)
    const { options, log, moment } = session
    const end = { ...moment, digest: digestOf(session.cluster) }
    const link = await packedRun({ options, entries: log.entries, end })
    const page = await open(`#${link}`)
    expect(await page.getByRole("alert").count()).toBe(0)
    const late = [{ event: 1, at: options.start + 60_000, input: { type: "heal" } }] as const
    const refused = [
      [link.slice(0, -20), "damaged"],
      [await packedRun({ options, entries: late }), "differs"],
      ["story=paxos", "no story"],
      ["story=election&step=99", "has steps 1 to"],
      ["lesson=partition&step=0", "has steps 1 to"],
      ["live=00", "cannot be shown"],
      [await packedRun({ options, entries: log.entries, end: { ...end, digest: "0" } }), "differs"],
    ] as const
    for (const [hash, sentence] of refused) {
      await page.goto(`${address}#${hash}`)
      await page.getByRole("alert").getByText(sentence).waitFor()
      expect(await page.locator(".host").count()).toBe(0)
    }
    await click(page, "Show the replay anyway")
    await page.locator(".host.leader").waitFor()
  })

  it("rehearses a stack, replays a finding, and returns to the user's cluster", async () => {
    const page = await open()
    expect(await page.getByLabel("Orchestrator to rehearse").inputValue()).toBe("swarm")
    await click(page, "Rehearse")
    await printed(page, "rehearsed as a Docker Swarm stack")
    await click(page, "Rehearse on Drydock")
    await printed(page, "rehearsed as a Drydock stack")
    await page.getByRole("button", { name: "Rehearse on Docker Swarm" }).waitFor()
    const findings = page.getByRole("region", { name: "Findings" }).getByRole("listitem").getByRole("button")
    await findings.filter({ hasText: /have no health check.* \(line \d+\)$/ }).waitFor()
    await findings.filter({ hasText: "db is down while its node is lost" }).click()
    await page.locator(".host.down").waitFor()
    await page.getByText("stack_db 0/1").waitFor()
    await click(page, "Back to your cluster")
    await page.locator(".host.down").waitFor({ state: "detached" })
    expect(await copied(page, "Copy as rehearsal")).toContain("the run of the page")

    await findings.first().click()
    await page.locator(".played").waitFor()
    await page.locator(".editor summary").click()
    await click(page, "Deploy")
    await printed(page, "service shop_vote")
    await page.getByText("shop_vote 2/2").waitFor()
    await deploy(page, "services: { web: { image: nginx, deploy: { replicas: [] } } }")
    await printed(page, "must be an integer")
    await editorOf(page).fill("services:\n  web: [\n")
    expect(await page.locator(".editor .numbers").getAttribute("data-lines")).toBe("1\n2\n3")
    await click(page, "Rehearse")
    await page.getByRole("region", { name: "Findings" }).waitFor({ state: "detached" })
    expect(await page.getByRole("log").innerText()).not.toContain("already in use")
  })

  it("welcomes a visitor with a plain sentence and two buttons, and has room for Docker's tables", async () => {
    const page = await open("", ".host.leader", { viewport: { width: 1_280, height: 720 } })
    await page.getByText(/^This is a Docker Swarm of 6 machines, simulated in your browser. manager\d is its/).waitFor()
    await type(page, "clear; docker node ls; docker service ps shop_vote")
    await printed(page, "CURRENT STATE")
    const scrolls = "[...document.querySelectorAll('.printed')].some((one) => one.scrollWidth > one.clientWidth)"
    expect(await page.evaluate(scrolls)).toBe(false)
    const leader = await page.locator(".host.leader").getAttribute("data-name")
    await click(page, "Crash the leader")
    await page.locator(`.host.down[data-name="${leader}"]`).waitFor()
    await page.getByRole("link", { name: "Learn Docker" }).click()
    await page.locator(".sentence").getByText("A container is a program").waitFor()
  })

  it("waits for a real cluster, shows its health as the terminal screen does, asks before any change, and outlives its manager", async () => {
    const folder = mkdtempSync(join(tmpdir(), "drydock-page-"))
    const host = `unix://${folder}/manager1.sock`
    const env = { ...process.env, DOCKER_HOST: host }
    const drydock = async (...args: string[]) =>
      (await promisify(execFile)(process.execPath, [main, ...args], { env })).stdout
    const availability = () => drydock("node", "inspect", "--format", "{{.Spec.Availability}}", "manager3")
    const kill = (at: number) =>
      process.kill(new StateFolder(folder).read()?.machines[at]?.pid ?? Number.NaN, "SIGKILL")
    const served = await serveCluster("dist/web", await clusterAt({ host }), 0)
    try {
      const page = await browser.newPage({ serviceWorkers: "block" })
      await prepare(page)
      await page.goto(served.url)
      await page.getByRole("main").getByText("no manager answers").waitFor()
      await drydock("up", "--engine", "sim:", "--managers", "3", "--workers", "0", "--state-dir", folder)
      await page.locator(".health").waitFor()
      await drydock("service", "create", "-d", "--name", "web", "--mode", "global", "nginx")
      await drydock("service", "create", "-d", "--name", "stuck", "--constraint", "node.labels.gpu==yes", "nginx")
      await page.goto(`${served.url}0`)
      await page.getByRole("alert").getByText("the token in this address is wrong").waitFor()
      await page.goto(served.url)
      const health = (text: string | RegExp) => page.locator(".health").getByText(text).waitFor()
      await health(/1 service down$/)
      const services = () => page.getByRole("region", { name: "Services" }).innerText()
      await until(async () => /stuck\s+0\/1\s+down.*web\s+3\/3/s.test(await services()))
      expect(await page.getByRole("region", { name: "Problems" }).innerText()).toMatch(/node.labels.gpu==yes.*fix:/s)
      expect(await page.getByRole("region", { name: "Latest events" }).innerText()).toMatch(/^\d\d:\d\d:\d\d\s/m)
      expect(await page.locator(".editor").count()).toBe(0)
      expect(await page.getByRole("button", { name: "Deploy", includeHidden: true }).count()).toBe(0)

      await drydock("service", "create", "--name", "one", "--replicas", "3", "redis")
      await type(page, "drydock node drain manager2")
      await page.getByRole("dialog", { name: "Drain node manager2?" }).getByText("pull the images").waitFor()
      await click(page, "Cancel")
      await idle(page)
      expect(await page.getByRole("log").innerText()).not.toContain("can pull")
      await type(page, "clear; docker node demote manager2")
      await page.getByRole("dialog", { name: "Demote node manager2?" }).getByText("stops being a manager").waitFor()
      await click(page, "Cancel")
      await idle(page)
      await type(page, "clear")
      await drydock("service", "create", "-d", "--name", "two", "redis")
      // The second click of a slow double click comes when the next question is open.
      await page.evaluate(`new MutationObserver((_, observer) => {
        const dialog = document.querySelector("[aria-label='Remove service two?']")
        if (dialog === null) return
        observer.disconnect()
        window.clicked = new Promise((resolve) => setTimeout(() => resolve(dialog.querySelector(".main").click()), 450))
      }).observe(document.body, { childList: true, subtree: true })`)
      await type(page, "docker service rm one two")
      await click(page, "Apply")
      await page.getByRole("dialog", { name: "Remove service two?" }).waitFor()
      await page.evaluate("window.clicked")
      await click(page, "Cancel")
      await idle(page)
      await type(page, "clear")
      await drydock("service", "rm", "two")
      await until(async () => (await drydock("node", "ps", "-q", "--filter", "name=one", "manager3")) === "")

      await page.getByRole("row", { name: "manager3" }).getByRole("button", { name: "Drain" }).click()
      await page.getByRole("dialog", { name: "Drain node manager3?" }).getByText("and 1 would stop").waitFor()
      expect(await availability()).toBe("active\n")
      await click(page, "Apply")
      await page.getByRole("row", { name: "manager3" }).getByText("drained").waitFor()
      await idle(page)
      await type(page, "docker service rm web")
      await page.getByRole("dialog", { name: "Remove service web?" }).waitFor()
      await page.keyboard.press("Escape")
      await printed(page, "cancelled: this request was not sent")
      await idle(page)
      await type(page, "docker swarm leave --force")
      await page.getByRole("dialog").getByText("leaves the swarm").waitFor()
      await click(page, "Cancel")
      await idle(page)
      await type(page, "docker swarm update --autolock")
      await page.getByRole("dialog", { name: "Turn autolock on?" }).getByText("stays locked").waitFor()
      await click(page, "Cancel")
      await idle(page)
      await type(page, "docker system prune --force")
      await page.getByRole("dialog", { name: "Remove stopped containers?" }).waitFor()
      await click(page, "Cancel")
      expect(await drydock("service", "ls", "--format", "{{.Name}}")).toBe("stuck\nweb\n")

      kill(0)
      await page.getByText(/via manager[23]/).waitFor()
      kill(1)
      await health("quorum lost: 1 of 3 managers reachable")
      await page.getByRole("tab", { name: "Raft" }).click()
      await until(async () => (await page.locator(".member.down").count()) === 2)
      expect(await page.locator(".member.down .task").count()).toBe(0)
      kill(2)
      await health(/no manager answers: last seen \S+ \d\d:\d\d:\d\d UTC/)
      await page.locator(".stale").waitFor()
      await page.reload()
      await health(/no manager answers: last seen/)
    } finally {
      served.close()
      await drydock("down", "--state-dir", folder)
      rmSync(folder, { recursive: true, force: true })
    }
  })

  it("says so when an interpreter cannot be fetched", async () => {
    lacksInterpreters = true
    const page = await open("#lesson=containers", ".lesson")
    await type(page, "docker run -d node:22 node -e 'setTimeout(() => {}, 1)'")
    await page.getByRole("alert").getByText("cannot be loaded: 404. Reload the page").waitFor()
  })

  it("works offline after a visit to one story, with the learner's own program too", async () => {
    const page = await open("#story=why", ".host", { serviceWorkers: "allow" })
    await until(() => page.evaluate<boolean>("navigator.serviceWorker.controller !== null"))
    isOffline = true
    await (await page.context().newCDPSession(page)).send("Network.clearBrowserCache")
    await page.goto(`${address}index.html#lesson=own-program&step=3`)
    await page.getByRole("heading", { name: "3 of 5" }).waitFor()
    await printed(page, "Hello")
  })
})
