import { repositoryOf } from "../../core/image-name.ts"
import type { Rule } from "./rule.ts"

export const changesName: Rule<null> = {
  id: "changes-name",
  page: {
    title: "Data is kept under a name that every task has anew",
    scenario:
      "RabbitMQ keeps queues and users in a folder that is named after its host, and a task's host name is its container's ID. Every new task starts empty, beside the old folder in the same volume.",
    remedy:
      "Give it a `hostname`. That deployment starts it empty once more: let its queues run dry first, and take its definitions over with `rabbitmqctl export_definitions`.",
    example: `
services:
  app:
    image: rabbitmq:4
    volumes: ["data:/var/lib/rabbitmq"]
volumes: { data: {} }`,
    atHome: [
      "docker service update --force try_app   # on a swarm of one node",
      "docker exec $(docker ps -qf name=try_app) ls /var/lib/rabbitmq/mnesia",
    ],
  },
  find({ service: { container, data } }) {
    const { Image = "", Hostname, Env = [] } = container
    const isNamed = Hostname || Env.some((pair) => /^RABBITMQ_(NODENAME|MNESIA_DIR)=/.test(pair))
    const isKept = data.some(({ target }) => target.startsWith("/var/lib/rabbitmq"))
    return repositoryOf(Image) === "rabbitmq" && isKept && !isNamed
      ? { level: "problem", key: "volumes", facts: null }
      : undefined
  },
  endangersData: true,
  words: ({ service }) => ({
    text: `${service} starts without its queues after every update, although it has a volume`,
    detail: "it keeps them under its host name, and has no hostname",
  }),
}
