import { expect, it } from "vitest"
import type { Handler } from "../../../client/connection/request.ts"
import { guarded, type Question } from "../../../web/dashboard/guard.ts"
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
  ["POST", "/swarm/leave", "there is no dry run for this kind of request."],
  ["PUT", "/containers/web/archive", "there is no dry run for this kind of request."],
  ["DELETE", "/services/web", "the dry run failed: it cannot be planned"],
])("the dashboard knows from %s %s itself whether it has a dry run", async (method, path, warning) => {
  const questions: Array<Question> = []
  const refuse = async () => Response.json({ message: "it cannot be planned" }, { status: 400 })
  const decline = async (question: Question) => questions.push(question) < 0
  await guarded(refuse, decline)(new Request(`http://localhost${path}`, { method }))
  expect(questions.map(({ lines }) => lines)).toEqual([[{ warning }, `${method} ${path}`]])
})
