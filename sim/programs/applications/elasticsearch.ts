import { type Application, text } from "../../docker/engine/containers/application.ts"

/** Elasticsearch as far as health checks go. It stores nothing, and says so. */
export const elasticsearch: Application = ({ method, path }, { hostname, env }) => {
  const cluster_name = env.get("cluster.name") ?? "docker-cluster"
  const json = (value: object, status = 200) => ({
    status,
    headers: { "Content-Type": "application/json" },
    body: `${JSON.stringify(value, undefined, /[?&]pretty/.test(path) || path === "/" ? 2 : 0)}\n`,
  })
  if (path.startsWith("/_cluster/health"))
    return json({ cluster_name, status: "green", timed_out: false, number_of_nodes: 1 })
  if (path.startsWith("/_cat/health")) return text(`${cluster_name} green 1 1\n`)
  const note = "Elasticsearch is not simulated: it answers health checks, and stores nothing"
  return /^\/(\?|$)/.test(path) && /^(GET|HEAD)$/.test(method)
    ? json({ name: hostname, cluster_name, note })
    : json({ error: note }, 501)
}
