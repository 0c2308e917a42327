import { expect, it } from "vitest"
import type { TaskSpec } from "../../../core/model/task-spec.ts"
import { engineErrorWithoutSecrets, withoutSecrets } from "../../../nodes/agent/failure.ts"

type ContainerSpec = NonNullable<TaskSpec["ContainerSpec"]>

const taskWith = (container: Partial<ContainerSpec>) => ({ spec: { ContainerSpec: { Image: "app", ...container } } })

it.each<Partial<ContainerSpec>>([
  { Args: ["redis-server", "--requirepass", "tulip-42"] },
  { Command: ["redis-server", "--requirepass"], Args: ["tulip-42"] },
  { Args: ["sh", "-c", "exec app --password 'tulip-42' --port 80"] },
  { Args: ["sh", "-c", "PGPASSWORD=tulip-42 psql -h db"] },
  { Args: ["--token=tulip-42"] },
  { Args: ["--url", "amqp://app:tulip-42@queue"] },
  { Args: ["mysqldump", "-uroot", "-ptulip-42"] },
  { Healthcheck: { Test: ["CMD", "redis-cli", "-a", "tulip-42", "ping"] } },
  { Healthcheck: { Test: ["CMD-SHELL", "curl -f -u admin:tulip-42 localhost"] } },
  { Env: ["REDIS_ARGS=--requirepass tulip-42"] },
  { Env: ["SFTP_USERS=foo:pw:1001 bar:tulip-42:1002"] },
])("a quoted log hides the password of %j", (container) => {
  expect(withoutSecrets("refused tulip-42", taskWith(container))).toBe("refused ***")
})

it("a quoted log shows the path of a key, and the other words of the command", () => {
  const task = taskWith({ Args: ["--key", "/etc/tls/server.pem", "--token=/run/secrets/token", "--host", "database"] })
  const line = "database: cannot open /etc/tls/server.pem or /run/secrets/token"
  expect(withoutSecrets(line, task)).toBe(line)
})

it("an engine's error hides a password after its flag, and shows an image of the same name", () => {
  const task = taskWith({ Args: ["redis-server --requirepass redis"] })
  expect(engineErrorWithoutSecrets("exec: redis-server --requirepass redis not found", task)).toBe(
    "exec: redis-server --requirepass *** not found",
  )
  expect(engineErrorWithoutSecrets("No such image: redis:7", task)).toBe("No such image: redis:7")
})

it("a quoted log hides a login with a short password, and shows a user with its group", () => {
  const task = taskWith({ Env: ["SFTP_USERS=foo:pw:1001", "RUN_USER=www-data:staff", "ADMIN_USERS=alice,carol"] })
  expect(withoutSecrets("foo:pw:1001 www-data:staff alice", task)).toBe("*** www-data:staff alice")
})
