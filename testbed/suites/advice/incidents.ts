// What goes wrong before the operator asks for advice.

import { labelled, onLabelled, passwords, type Scene } from "./scene.ts"

const exists = ({ cluster, home }: Scene): boolean => cluster.world.host(home)?.running === true

export const incidents = {
  "the node with the data crashes": (scene) => exists(scene) && scene.cluster.crash(scene.home),
  "the node with the data is lost for good"({ cluster, home }) {
    if (cluster.world.host(home)) cluster.removeHost(home)
  },
  "the node with the data is lost and removed"({ cluster, home }) {
    if (cluster.world.host(home) === undefined) return
    cluster.removeHost(home)
    cluster.run("1m")
    cluster.removeNode(home)
  },
  "the node with the data is down for five minutes"(scene) {
    if (!exists(scene)) return
    scene.cluster.crash(scene.home)
    scene.cluster.run("5m")
    scene.cluster.start(scene.home)
  },
  "Docker stops on the node with the data": (scene) => exists(scene) && scene.cluster.stopEngine(scene.home),
  "all nodes that suit the database are drained"({ cluster }) {
    for (const host of labelled) if (cluster.world.host(host)) cluster.drain(host)
  },
  "a label is removed"({ cluster }) {
    for (const host of labelled) if (cluster.world.host(host)) cluster.labelNode(host, { disk: null })
  },
  "the database is scaled to 0": ({ cluster }) => cluster.scale("shop_db", 0),
  "the database is scaled up": ({ cluster }) => cluster.scale("shop_db", 2),
  "a release crashes": (scene) => scene.deployShop({ api: { command: ["echo 'TypeError: no config'; exit 1"] } }),
  "a release crashes every 90 s": (scene) => scene.deployShop({ api: { command: ["sleep 90; exit 1"] } }),
  "a release changes the password": (scene) => scene.deployShop(passwords("second-password")),
  "a release changes the client's network": (scene) => scene.deployShop({ api: { networks: ["front"] } }),
  "a release changes the database's network": (scene) => scene.deployShop({ db: { networks: ["front"] } }),
  "a release reserves too much memory": (scene) =>
    scene.deployShop({ db: { deploy: { ...onLabelled, resources: { reservations: { memory: "900G" } } } } }),
} satisfies Record<string, (scene: Scene) => unknown>

export type IncidentName = keyof typeof incidents
