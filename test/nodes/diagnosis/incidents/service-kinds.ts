import { type Kind, moby, type Scene, serviceFault } from "./kind.ts"
import { app } from "./surveyed-shop.ts"

/** A mistake in `service update`. */
const updating =
  (flags: string, ...facts: ReadonlyArray<RegExp>) =>
  async ({ shop, victim }: Scene) => {
    await shop.must(`service update --detach --no-resolve-image ${flags} shop_${victim}`)
    return serviceFault(`shop_${victim}`, ...facts)
  }

/** A release whose program begins with this script. */
const releasing =
  (script: string, ...facts: ReadonlyArray<RegExp>) =>
  async ({ shop, victim }: Scene) => {
    await shop.release({ [victim]: app(script) }, "--detach")
    return serviceFault(`shop_${victim}`, ...facts)
  }

const server = "sh -c 'echo ok >/tmp/index.html; exec httpd -f -h /tmp'"

/** A new service, which has no earlier version to return to. */
const creating =
  (name: string, flagsAndImage: string, ...facts: ReadonlyArray<RegExp>) =>
  async ({ shop }: Scene) => {
    await shop.must(`service create --detach --no-resolve-image --name ${name} ${flagsAndImage} ${server}`)
    return serviceFault(name, ...facts)
  }

const notPulled = /no such|not found|pull|not exist|unknown|missing|denied/i
const onManager1 = "--constraint node.hostname==manager1"

export const serviceKinds: ReadonlyArray<Kind> = [
  // These come first in an incident, because a release would undo an earlier `service update`.
  {
    name: "a release crashes at its start",
    report: moby(34245),
    needs: "file",
    inject: releasing("echo starting; echo 'panic: no column coupon_id' >&2; exit 2", /no\s+column\s+coupon_id/),
  },
  {
    name: "a release crashes after some seconds",
    report: moby(27238),
    needs: "file",
    inject: releasing("echo starting; sleep 8; echo 'fatal: broker timed out'; exit 1", /broker\s+timed\s+out/),
  },
  {
    name: "a variable is missing",
    report: "https://github.com/Finsys/dockhand/issues/793",
    inject: updating("--env-rm DB_HOST", /DB_HOST\s+is\s+not\s+set/),
  },
  {
    name: "a secret is not mounted",
    report: "https://github.com/portainer/portainer/issues/5037",
    inject(scene) {
      const { ContainerSpec } = scene.shop.cluster.service(`shop_${scene.victim}`).Spec.TaskTemplate
      return updating(`--secret-rm ${ContainerSpec?.Secrets?.[0]?.SecretName}`, /secrets\/signing_key/)(scene)
    },
  },
  {
    name: "an update has a tag that does not exist",
    report: moby(32158),
    async inject(scene) {
      const { shop, victim } = scene
      const { facts, isRepaired } = await updating("--image busybox:nosuch7", /busybox:nosuch7/, notPulled)(scene)
      // The old containers keep running, but no host has the image that the service asks for.
      const hasImage = (): boolean => {
        const { Image = "" } = shop.cluster.service(`shop_${victim}`).Spec.TaskTemplate.ContainerSpec ?? {}
        return shop.started(victim).some(({ Request }) => Request.spec.ContainerSpec?.Image === Image)
      }
      return { facts, isRepaired: (survey) => isRepaired(survey) && hasImage() }
    },
  },
  {
    name: "the registry denies an image",
    report: moby(34351),
    inject: creating("billing", "nosuch/private:3", /nosuch\/private/, notPulled),
  },
  {
    name: "a node cannot reach the registry",
    report: moby(31169),
    needs: "workers",
    inject(scene) {
      const { cluster, spare } = scene.shop
      cluster.act({ do: "registry", host: spare, reachable: false })
      return creating("search", `--constraint node.hostname==${spare} busybox:1.35`, /busybox:1\.35/, notPulled)(scene)
    },
  },
  {
    name: "the entrypoint cannot be run",
    report: moby(34479),
    inject: updating("--entrypoint /app/serve", /\/app\/serve/, /no\s+such|not\s+(found|exist)|missing/i),
  },
  {
    name: "the image lacks the user",
    report: "https://github.com/ansible/ansible/pull/19229",
    inject: updating("--user deployer", /user\s+"?deployer/),
  },
  {
    name: "the source of a bind mount is missing",
    report: moby(29219),
    inject: updating("--mount-add type=bind,src=/no/uploads,dst=/uploads", /\/no\/uploads/),
  },
  {
    name: "a health check fails",
    report: "https://github.com/opennms-forge/docker-horizon-core-web/issues/13",
    inject: updating(
      "--health-cmd 'wget -qO- 127.0.0.1/ready' --health-interval 2s --health-retries 2",
      /unhealthy|health\s*check/i,
    ),
  },
  {
    name: "a program runs out of memory",
    report: moby(29941),
    inject: updating(`--limit-memory 16m --args "tail /dev/zero"`, /out\s+of\s+memory|OOM|memory\s+limit/i),
  },
  {
    name: "no node meets a constraint",
    report: "https://github.com/testdrivenio/selenium-grid-docker-swarm-test/issues/3",
    inject: updating("--constraint-add node.labels.disk==ssd", /disk\s*==?\s*ssd/),
  },
  {
    name: "a node's label was changed",
    report: moby(33807),
    needs: "proxy",
    async inject({ shop }) {
      await shop.must("node update --label-add tier=front manager1")
      return serviceFault("shop_proxy", /tier\s*==?\s*edge/)
    },
  },
  {
    name: "no node has the reserved memory",
    report: moby(36699),
    inject: updating("--reserve-memory 64g", /memory/i, /\b(64|56)(\.0)?\s*G/i),
  },
  {
    name: "another service has reserved the CPUs",
    report: moby(32999),
    async inject(scene) {
      await creating("encoder", `${onManager1} --reserve-cpu 3 busybox`)(scene)
      return creating(
        "reports",
        `${onManager1} --reserve-cpu 2 busybox`,
        /\b[12](\.0+)?\s+(more\s+)?(CPU|core)/i,
      )(scene)
    },
  },
  {
    name: "there are more replicas than the nodes may take",
    report: moby(26259),
    inject: updating("--replicas-max-per-node 1 --replicas 7", /(per|each|a)[\s_-]node/i, /max|limit|at most/i),
  },
  {
    name: "another service holds a host port",
    report: "https://github.com/docker/cli/issues/6604",
    needs: "proxy",
    inject: creating(
      "gateway",
      `${onManager1} --publish mode=host,published=8443,target=80 busybox`,
      /8443.*proxy|proxy.* (holds|has|uses|publishes) .*8443/,
    ),
  },
  {
    name: "no node has a volume's plugin",
    report: "https://github.com/moby/swarmkit/issues/2392",
    inject: creating("archive", "--mount src=old,dst=/old,volume-driver=rexray busybox", /rexray/),
  },
  {
    name: "a network has no free address",
    report: moby(35849),
    async inject(scene) {
      await scene.shop.must("network create --driver overlay --subnet 10.135.0.0/29 narrow")
      return creating("crawler", "--network narrow --replicas 8 busybox", /narrow|10\.135\.0\.0/, /address|\bIP/)(scene)
    },
  },
  {
    name: "a service has used up its restarts",
    report: moby(34007),
    needs: "mailer",
    inject({ shop: { cluster } }) {
      for (let crashes = 0; crashes < 3; crashes++) {
        cluster.act({ do: "exit", service: "shop_mailer", exitCode: 1 })
        cluster.run("10s")
      }
      return serviceFault("shop_mailer", /attempts|restart[\s_]policy|(not|no longer) (be )?restarted|g[ai]ven? up/i)
    },
  },
  {
    name: "a server exits with 0, and is restarted only on failure",
    report: moby(38322),
    needs: "mailer",
    inject({ shop: { cluster } }) {
      cluster.act({ do: "exit", service: "shop_mailer", exitCode: 0 })
      return serviceFault("shop_mailer", /on-failure|restart[\s_]policy|exit\D{1,14}0/i)
    },
  },
]
