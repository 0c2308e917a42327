import { expect, it } from "vitest"
import { Checkout, sleeper } from "./project.ts"

const app = { ...sleeper, restart: "on-failure", volumes: ["./state:/state"] }
const running = (script: string) => ({ ...app, command: ["sh", "-c", script] })
const crashesOnce = running("test -e /state/tried && exec sleep 1d; touch /state/tried; sleep 1; exit 1")
const broken = running("sleep 1; exit 1")
const changed = { ...sleeper, environment: { V: 2 } }

it.each([
  ["accepts an app that crashes once while its database is replaced", { app: crashesOnce, db: changed }, 0],
  ["rolls back an app that crashes once for no such reason", { app: crashesOnce, db: sleeper }, 4],
  ["rolls back an app that still crashes when its database is back", { app: broken, db: changed }, 4],
  ["rolls back two services that both keep crashing", { app: broken, db: { ...broken, volumes: [] } }, 4],
])("%s", async (_, services, exitCode) => {
  const shop = new Checkout()
  shop.save({ app, db: sleeper })
  await shop.deploys()
  shop.save(services)
  await shop.deploys(exitCode)
  expect(shop.cluster.running("shop_app")).toHaveLength(1)
})
