import { isFloating } from "../../sim/docker/images/look-up.ts"
import { namesOf, type Rule } from "./rule.ts"

export const floatingVersion: Rule<null> = {
  id: "floating-version",
  severity: "stays-down",
  page: {
    title: "A database image has no fixed version",
    scenario:
      "A pull or deployment can bring another major version, which may refuse the old files. PostgreSQL always does, and since version 18 it also expects its volume at `/var/lib/postgresql`.",
    remedy: "Use the version that runs now as the tag.",
    example:
      "services: { app: { image: postgres, environment: { POSTGRES_PASSWORD: example }, volumes: [ data:/var/lib/postgresql ] } }, volumes: { data: {} }",
  },
  find: ({ service: { container, known, data } }) =>
    isFloating(container.Image ?? "") && known.formatParts && known.data && data.length > 0
      ? { level: "note", key: "image", facts: null }
      : undefined,
  groupBy: () => "",
  words: (_, group) => ({
    text: `any deployment can give ${namesOf(group)} another major version, which may refuse the data`,
    detail: "the tag has no version number",
  }),
}
