import { type Browser, chromium } from "playwright-core"

export const browserPath = process.env.CHROMIUM ?? "/usr/bin/chromium"

/** Chromium without a screen, and without the requests that it makes of its own accord. */
export const startBrowser = (): Promise<Browser> =>
  chromium.launch({
    executablePath: browserPath,
    args: [
      "--disable-gpu",
      "--disable-quic",
      "--no-first-run",
      "--disable-background-networking",
      "--disable-component-update",
      "--disable-sync",
    ],
  })
