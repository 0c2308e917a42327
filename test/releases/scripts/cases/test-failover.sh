# A project's tests deploy its stack in the library's cluster, and crash a node. Its database lacks a password.
cat >stack.yml <<YAML
services:
  web: { image: nginx:1.27, deploy: { replicas: 2, placement: { constraints: [node.role==worker] } } }
  db: { image: postgres:17, deploy: { placement: { constraints: [node.role==manager] } } }
YAML
cat >failover.mjs <<'JS'
import { Cluster } from "drydock/sim"

const cluster = new Cluster({ seed: 1, managers: 1, workers: 2, strict: false })
cluster.deploy({ path: "stack.yml" }, "shop")
cluster.converge()

cluster.crash("worker1")
cluster.converge({ within: "1m" })
for (const task of [...cluster.running("shop_web"), ...cluster.running("shop_db")]) console.log(cluster.hostOf(task))
JS
observe "hosts of the tasks" node failover.mjs
