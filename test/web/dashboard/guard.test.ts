import { expect, it } from "vitest"
import type { Handler } from "../../../client/connection/request.ts"
import type { Question } from "../../../web/dashboard/effects.ts"
import { guarded } from "../../../web/dashboard/guard.ts"
import { ProjectCluster } from "../../cli/stack/project.ts"

it("the dashboard asks once before a release, with its dry run, and not before a preview", async () => {
  const project = new ProjectCluster()
  const questions: Array<Question> = []
  const decline = async (question: Question) => questions.push(question) < 0
  project.intercept = (request, send) => guarded(send, decline)(request)
  const file = "services: { web: { image: nginx }, db: { image: redis } }"
  expect((await project.deploy(file, "--dry-run")).code).toBe(0)
  expect((await project.deploy(file)).code).toBe(1)
  expect(questions).toEqual([
    { title: "Deploy stack shop?", lines: expect.arrayContaining([expect.stringContaining("2 tasks")]) },
  ])
  expect(project.cluster.services()).toEqual([])
})

it.each([true, false])("the dashboard asks once before a drain and its pulls, and the answer is %s", async (answer) => {
  const project = new ProjectCluster()
  await project.deploy("services: { web: { image: nginx, deploy: { replicas: 8 } } }")
  const titles: Array<string> = []
  const sent: Array<string> = []
  let guard: Handler | undefined
  project.intercept = (request, send) => {
    const noted: Handler = (one) => {
      if (/pulls|update/.test(one.url) && one.method === "POST") sent.push(one.url)
      return send(one)
    }
    guard ??= guarded(noted, async ({ title }) => titles.push(title) > 0 && answer)
    return guard(request)
  }
  await project.run("node", "drain", "worker1").catch(() => {})
  expect(titles).toEqual(["Drain node worker1?"])
  expect(sent.length > 1).toBe(answer)
  expect(sent.length === 0).toBe(!answer)
  expect(project.cluster.node("worker1").Spec.Availability).toBe(answer ? "drain" : "active")
})

it.each([
  ["PUT", "/containers/web/archive", "there is no dry run for PUT /containers/web/archive."],
  ["DELETE", "/services/web", "the dry run of DELETE /services/web failed: it cannot be planned"],
])("the dashboard knows from %s %s itself whether it has a dry run", async (method, path, warning) => {
  const questions: Array<Question> = []
  const refuse = async () => Response.json({ message: "it cannot be planned" }, { status: 400 })
  const decline = async (question: Question) => questions.push(question) < 0
  await guarded(refuse, decline)(new Request(`http://localhost${path}`, { method }))
  expect(questions.map(({ lines }) => lines)).toEqual([[{ warning }]])
})

const stack = (tag: string): string =>
  `services: { web: { image: "nginx:${tag}" }, db: { image: redis, volumes: ["data:/data"] } }\nvolumes: { data: }`

it.each([
  [
    "volume use --empty -f shop_data worker1",
    "Give up the data of volume shop_data?",
    /gives up the data.*empty volume shop_data on worker1/s,
  ],
  ["node rm --force worker1", "Remove node worker1?", /loses the volumes that only it has/],
  ["node demote manager1", "Demote node manager1?", /manager1 stops being a manager.*with 2 managers.*not survive/s],
  ["node update --label-add zone=a worker1", "Update node worker1?", /^Label zone: \(none\) -> a/],
  ["service update -d --image nginx:1.28 shop_web", "Update service shop_web?", /^Image: nginx:1.27 -> nginx:1.28/],
  ["service update -d --env-add MODE=quiet shop_web", "Update service shop_web?", /^Env.*MODE/],
  ["rebalance", "Rebalance the tasks?", /^No task would move.$/],
  ["swarm leave --force", "Leave the swarm?", /leaves the swarm/],
  ["deploy", "Deploy stack shop?", /^Update service shop_web.*nginx:1.27 -> nginx:1.28/s],
])("the dashboard says in words what is changed by: %s", async (command, title, lines) => {
  const project = new ProjectCluster({ managers: 3 })
  await project.deploy(stack("1.27"))
  const questions: Array<Question> = []
  project.intercept = (request, send) => guarded(send, async (question) => questions.push(question) < 0)(request)
  await (command === "deploy" ? project.deploy(stack("1.28")) : project.run(...command.split(" ")))
  expect(questions[0]?.title).toBe(title)
  expect(questions[0]?.lines.map((line) => Object(line).warning ?? line).join("\n")).toMatch(lines)
})

it.each([
  ["swarm join-token --rotate worker", "Replace the join token for workers?", /^no worker can join[^\n]*$/],
  ["swarm update --autolock", "Turn autolock on?", /^a manager that restarts[^\n]*$/],
  ["swarm ca --rotate --detach", "Rotate the root CA?", /^all nodes get new[^\n]*$/],
  ["swarm update --task-history-limit 9", "Change the swarm's settings?", /^Orchestration.\w+: 5 → 9$/],
  ["system prune --force", "Remove stopped containers?", /^this deletes the stopped containers[^\n]*$/],
])("the dashboard says what would change in: %s", async (command, title, lines) => {
  const project = new ProjectCluster()
  const questions: Array<Question> = []
  project.intercept = (request, send) => guarded(send, async (question) => questions.push(question) < 0)(request)
  await project.run(...command.split(" "))
  expect(questions[0]?.title).toBe(title)
  expect(questions[0]?.lines.map((line) => Object(line).warning ?? line).join("\n")).toMatch(lines)
})
