import type { Page } from "playwright-core"

/** Opens the page and waits until its example runs, without what it would then fetch in advance: all that it has loaded by then, it needs. */
export async function loadUntilExampleRuns(page: Page, address: string): Promise<void> {
  await page.addInitScript(`{
    const post = Worker.prototype.postMessage
    Worker.prototype.postMessage = function (call) { if (call.method !== "prepare") post.call(this, call) }
  }`)
  await page.goto(address)
  await page.locator(".services li:not(.short)").nth(4).waitFor()
}
