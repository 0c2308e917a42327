// Two minutes of a tool under faults, on the built package. Prints the digest, and saves a recording if given a path.
import { setTimeout as sleep } from "node:timers/promises"
import { AsyncCluster } from "drydock/sim/async"

const cluster = new AsyncCluster({ seed: 1, workers: 1, trace: true })
cluster.deploy({ text: "services: { web: { image: nginx:1.27 } }" }, "shop")
const urls = ["manager1", "manager2", "manager3"].map((name) => cluster.url(name).replace("tcp", "http"))

async function addReplica(url) {
  const signal = AbortSignal.timeout(5_000)
  const { Spec, Version } = await (await fetch(`${url}/services/shop_web`, { signal })).json()
  Spec.Mode.Replicated.Replicas++
  Spec.Labels.change = `${crypto.randomUUID()} ${new Date().toISOString()}`
  const request = {
    method: "POST",
    headers: { "content-type": "application/json" },
    body: JSON.stringify(Spec),
    signal,
  }
  await (await fetch(`${url}/services/shop_web/update?version=${Version.Index}`, request)).text()
}

cluster.launch(async () => (await fetch(`${urls[2]}/events`)).text())
cluster.launch(async () => {
  for (;;) {
    await addReplica(urls[Math.floor(Math.random() * urls.length)]).catch(() => {})
    await sleep(10_000 + Math.random() * 5_000)
  }
})
cluster.loseNextAnswer(/POST/)
await cluster.run("30s")
cluster.crash("manager1")
await cluster.run("90s")
if (process.argv[2]) cluster.saveRecording(process.argv[2])
console.log(cluster.digest(), cluster.running("shop_web").length)
cluster.close()
