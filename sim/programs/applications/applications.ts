import type { Application, StreamServer } from "../../docker/engine/containers/application.ts"
import { originOf } from "../../docker/images/table.ts"
import { elasticsearch } from "./elasticsearch.ts"
import { memcachedServer } from "./memcached.ts"
import { mongo } from "./mongo/shell.ts"
import { mongoServer } from "./mongo/wire.ts"
import { mysqlServer } from "./mysql-wire.ts"
import { postgresServer } from "./postgres-wire.ts"
import { redis, redisServer } from "./redis/server.ts"
import { registry } from "./registry.ts"
import { sqlServer } from "./sql/server.ts"
import { postgres } from "./stores.ts"
import { result, vote, worker } from "./voting-app.ts"

const applications: ReadonlyMap<string, Application> = new Map<string, Application>([
  ["redis", redis],
  [
    "postgres",
    (request, host) => (request.method.startsWith("SQL ") ? sqlServer("postgres") : postgres)(request, host),
  ],
  ["mysql", sqlServer("mysql")],
  ["mariadb", sqlServer("mysql")],
  ["mongo", mongo],
  ["registry", registry],
  ...["elasticsearch", "docker.elastic.co/elasticsearch/elasticsearch", "opensearchproject/opensearch"].map(
    (name) => [name, elasticsearch] as const,
  ),
  ["dockersamples/examplevotingapp_vote", vote],
  ["dockersamples/examplevotingapp_result", result],
  ["dockersamples/examplevotingapp_worker", worker],
])

const streamServers: ReadonlyMap<string, StreamServer> = new Map([
  ..."redis redis/redis-stack redis/redis-stack-server redislabs/redismod valkey/valkey"
    .split(" ")
    .map((name) => [name, redisServer] as const),
  ["postgres", postgresServer],
  ["mongo", mongoServer],
  ["memcached", memcachedServer],
  ["mysql", mysqlServer],
  ["mariadb", mysqlServer],
])

/** The protocol of an image's application, if that is not HTTP. */
export const streamServerOf = (reference: string): StreamServer | undefined => streamServers.get(originOf(reference))

/** The application behind the image of a registry, if it is simulated. */
export const applicationOf = (reference: string): Application | undefined => applications.get(originOf(reference))
