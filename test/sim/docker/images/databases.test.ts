import { expect, it } from "vitest"
import { databaseTable } from "../../../../core/model/data/database-table.ts"
import { rowOfImage } from "../../../../core/model/data/databases.ts"
import { factsOf } from "../../../../sim/docker/images/look-up.ts"

it("a simulation knows that each database which the scheduler guards has data, and its port", () => {
  for (const row of databaseTable) {
    for (const name of row.images.replace("(rhel/)?", "").split("|")) {
      const { state, clientPort } = factsOf(`acme/${name}:1`)
      expect([rowOfImage(`acme/${name}:1`), state === undefined, clientPort], name).toEqual([row, false, row.port])
    }
  }
})

it.each(["bitnami/mariadb-galera", "minio/minio"])("%s has data, but the scheduler does not guard it", (image) => {
  expect([factsOf(image).state, rowOfImage(image)]).toEqual(["replicated", undefined])
})
