import { expect, it } from "vitest"
import { CheckedShop, script, watching, web } from "./checked-shop.ts"

const idle = { image: "busybox", stop_signal: "SIGKILL", command: "sleep infinity", restart: "always" }
const open = () => new CheckedShop({ managers: 1, workers: 0 })

it.each([
  ["skip", {}, "1 2 3"],
  ["skip", { mode: "global" }, "1 2 3"],
  ["rerun", {}, "1 2 1 3"],
])("around a rollback, a script with %s and %j runs in the versions %s", async (choice, deploy, expected) => {
  const shop = open()
  const version = (V: number) => ({
    web: web(V, V === 2),
    check: script(),
    reader: { ...idle, volumes: ["./out:/out:ro"] },
    dump: {
      image: "busybox",
      command: `sh -c 'echo ${V} >>/out/runs'`,
      volumes: ["./out:/out"],
      depends_on: ["web"],
      deploy: { ...deploy, labels: { "drydock.rollback": choice } },
    },
  })
  await shop.push(version(1))
  await shop.push(version(2), 4)
  shop.cluster.act({ do: "crash", host: "manager1" })
  shop.cluster.act({ do: "start", host: "manager1" })
  shop.cluster.run("2m")
  expect(shop.healthLine()).toBe("all tasks run")
  await shop.push(version(3))
  expect(shop.shell("reader", "cat /out/runs").replaceAll("\n", " ")).toBe(expected)
})

it.each([
  ["crashes", "grep -q 1 /w/cart && "],
  ["fails the check", ""],
])("if the reader of a skipped job %s, the deploy and why name the steps that repair it", async (_, guard) => {
  const shop = open()
  const version = (V: number) => ({
    db: idle,
    render: { image: "busybox", command: `sh -c 'echo ${V} >/w/cart'`, volumes: ["./w:/w"], depends_on: ["db"] },
    web: {
      ...idle,
      environment: { V },
      command: `sh -c '${guard}exec httpd -f -h /w'`,
      volumes: ["./w:/w:ro"],
      depends_on: { render: { condition: "service_completed_successfully" } },
    },
    check: watching({}, "wget -qO- web/cart | grep 1"),
  })
  await shop.push(version(1))
  const step = "service update --force shop_render"
  expect(await shop.push(version(2), 2, "-q")).toContain(step)
  expect(await shop.does("why shop")).toContain(step)

  await shop.does(step)
  shop.cluster.run("1m")
  expect(shop.cart()).toBe(1)
  expect(await shop.does("why shop")).not.toContain(step)
})

const skipped = { image: "busybox", deploy: { labels: { "drydock.rollback": "skip" } } }
const prepared = { pre_start: [{ command: "true" }] }

it.each([
  ["keeps failing", "exit 1", {}],
  ["is still at work", "sleep 200", {}],
  ["has pre_start", "true", prepared],
])("a rollback does not run a script with skip that %s", async (_, end, more) => {
  const shop = open()
  const version = (V: number) => ({
    web: V === 2 ? { ...idle, command: "false" } : idle,
    reader: { ...idle, volumes: ["./out:/out:ro"] },
    dump: {
      ...skipped,
      ...more,
      command: `sh -c 'echo ${V} >/out/run; ${V === 2 ? end : ""}'`,
      volumes: ["./out:/out"],
    },
  })
  await shop.push(version(1))
  await shop.push(version(2), 4)
  shop.cluster.run("1m")
  expect(shop.shell("reader", "cat /out/run")).toBe("2")
  expect(shop.cluster.running("shop_dump")).toEqual([])
  expect(shop.healthLine()).toBe("all tasks run")
  await shop.push(version(3))
  expect(shop.shell("reader", "cat /out/run")).toBe("3")
})

it("a rollback starts a server that has begun to exit with 0, if its skip is for pre_start", async () => {
  const shop = open()
  const server = { ...skipped, ...prepared, command: web(1).command, stop_signal: "SIGKILL" }
  await shop.push({ web: server, check: script() })
  await shop.push({ web: { ...server, command: "true" }, check: script() }, 4)
  expect(shop.cart()).toBe(1)
})

it.each(["20s", "6m"] as const)(
  "a good release with a crash at its start is not blamed for the crash loop that the next one causes %s later",
  async (later) => {
    const shop = open()
    const worker = {
      ...idle,
      volumes: ["./state:/state"],
      command: "sh -c 'sleep 3; mkdir /state/once && exit 1; while wget -qO- web/cart; do sleep 2; done; exit 1'",
    }
    await shop.push({ web: web(1), worker, check: script() })
    shop.cluster.run(later)
    await shop.push({ web: web(2, true), worker, check: script() }, 4)
    shop.cluster.run("2m")
    expect(await shop.does("stack history shop")).not.toContain("failed later")
    expect(shop.cart()).toBe(1)
  },
)
