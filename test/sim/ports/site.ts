import { Cluster } from "../../../sim/index.ts"

export const url = "http://localhost:8080/"

/** A web server on the workers that responds with its version and its node, and a shell on the manager. */
export function deploySite(cluster: Cluster, web: object = {}, deploy: object = {}, version = 1): void {
  const services = {
    web: {
      image: "busybox",
      init: true,
      hostname: "{{.Node.Hostname}}",
      command: ["sh", "-c", `echo -n v${version} $$(hostname) >/tmp/index.html; exec httpd -f -p 80 -h /tmp`],
      ports: ["8080:80"],
      deploy: { placement: { constraints: ["node.role == worker"] }, ...deploy },
      ...web,
    },
    probe: { image: "alpine", command: "sleep 1d", deploy: { placement: { constraints: ["node.role == manager"] } } },
  }
  cluster.deploy({ text: JSON.stringify({ services }) }, "site")
  cluster.converge()
}

export function site(web: object = {}, deploy: object = {}): Cluster {
  const cluster = new Cluster({ seed: 1, managers: 1, workers: 2, strict: true })
  deploySite(cluster, web, deploy)
  return cluster
}

export const onWorker1 = { placement: { constraints: ["node.hostname == worker1"] } }
