import { familiarName, repositoryOf } from "../../core/image-name.ts"
import { namesOf, type Rule } from "./rule.ts"

export const floatingVersion: Rule<null> = {
  id: "floating-version",
  page: {
    title: "A database follows its latest version",
    scenario:
      "Each `docker stack deploy` asks the registry what a tag stands for now. One day that is another major version, which may refuse the files of the old one. PostgreSQL always does, and since version 18 it also expects its volume at `/var/lib/postgresql`.",
    remedy:
      "Ask the running server for its version, and write that as the tag. An older one may not read the files either.",
    example: `
services:
  app:
    image: postgres
    environment: { POSTGRES_PASSWORD: example }
    volumes: ["data:/var/lib/postgresql"]
volumes: { data: {} }`,
    atHome: ["docker exec $(docker ps -qf name=try_app) postgres --version"],
  },
  find({ service: { container, known, data } }) {
    const { Image = "" } = container
    const repository = repositoryOf(Image)
    const isFloating =
      /^(:(latest|alpine))?$/.test(familiarName(Image).slice(repository.length)) && !Image.includes("@")
    return isFloating && /^(postgres|mysql|mongo)$/.test(repository) && known.state && data.length > 0
      ? { level: "note", key: "image", facts: null }
      : undefined
  },
  groupBy: () => "",
  words: (_, group) => ({
    text: `any deployment can give ${namesOf(group)} another major version, which may refuse the data`,
    detail: "the tag names no version",
  }),
}
