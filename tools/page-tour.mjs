// Plays every story and lesson of the built page to its end in Chromium, by typing and clicking, takes pictures, and tells what cannot be read.
// Usage: node tools/page-tour.mjs [FOLDER] [PATTERN]. PATTERN chooses chapters by their addresses.
import { once } from "node:events"
import { createServer } from "node:http"
import { serveFile } from "../dist/cli/page/files.js"
import { startBrowser } from "../dist/testbed/browser.js"
import { faultsOfPage } from "./page-faults.mjs"

const [folder = "dist/tour", pattern = ""] = process.argv.slice(2)
const sizes = { laptop: [1366, 768], phone: [360, 740], projector: [1024, 768], wall: [3840, 2160] }

const server = createServer(
  (request, response) => serveFile("dist/web", request, response) || response.writeHead(404).end(),
)
await once(server.listen(0, "127.0.0.1"), "listening")
const home = `http://127.0.0.1:${server.address().port}/`
const browser = await startBrowser()
const page = await browser.newPage({ reducedMotion: "reduce", serviceWorkers: "block" })
page.setDefaultTimeout(120_000)

function complain(problem) {
  console.log(`${page.url()}: ${problem}`)
  process.exitCode = 1
}
page.on("pageerror", complain)

async function look(size, colorScheme) {
  const [width, height] = sizes[size]
  await page.setViewportSize({ width, height })
  await page.emulateMedia({ colorScheme })
  await page.evaluate(() => new Promise((resolve) => requestAnimationFrame(() => requestAnimationFrame(resolve))))
}

/** At every size, light and dark in turn, and with what cannot be read in it. */
let turn = 0
async function takePictures(name, step) {
  turn++
  for (const [i, size] of Object.keys(sizes).entries()) {
    await look(size, (turn + i) % 2 ? "dark" : "light")
    for (const fault of await page.evaluate(faultsOfPage)) complain(`${size}: ${fault}`)
    await page.screenshot({
      path: `${folder}/${size}/${name}-${String(step).padStart(2, "0")}.png`,
      fullPage: size === "phone",
    })
  }
  await look("laptop", "light")
}

async function playStory(name) {
  const steps = await page.locator(".track button").count()
  for (let step = 1; step <= steps; step++) {
    await page.waitForURL(`**&step=${step}`)
    await takePictures(name, step)
    if (step < steps) await page.locator(".choices button, .timeline .main").first().click()
  }
}

async function playLesson(name) {
  const steps = Number((await page.locator(".lesson h2").textContent()).split(" ").at(-1))
  for (let step = 1; step <= steps; step++) {
    for (const line of await page.locator(".command").allTextContents()) {
      await page.getByLabel("Command", { exact: true }).fill(line)
      await page.keyboard.press("Enter")
    }
    await page
      .locator(".desk:has([data-busy=false]) .until.done")
      .waitFor()
      .catch(async () => {
        throw new Error(`step ${step} is not done:\n${await page.getByRole("log").innerText()}`)
      })
    await takePictures(name, step)
    if (step < steps) await page.getByRole("button", { name: "Next" }).click()
  }
}

try {
  await look("laptop", "light")
  await page.goto(`${home}#story=none`)
  await page.getByRole("alert").waitFor()
  const chapters = await page
    .locator("header .contents a")
    .evaluateAll((links) => links.map(({ hash, text }) => [hash, text]))
  for (const [hash, title] of chapters.filter(([hash]) => hash.match(pattern))) {
    await page.getByText("Lessons", { exact: true }).click()
    await page.locator(`header .contents a[href="${hash}"]`).click()
    await page.getByRole("heading", { name: title, level: 1 }).waitFor()
    const [kind, name] = hash.split("=")
    await (kind === "#story" ? playStory(name) : playLesson(name)).then(() => console.log(`played: ${title}`), complain)
  }
} finally {
  await browser.close()
  server.close()
}
