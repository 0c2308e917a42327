/**
 * For each step of each lesson: a command that fails, and one that nearly does what the step asks for. A third one undoes
 * the second. A step without commands has none: it is tried by skipping the step before it.
 */
export type Misses = readonly [failed: string, near: string, undo?: string]

const join = (host: string, role: string) =>
  `docker -H ${host} swarm join --token $(docker swarm join-token -q ${role}) 10.77.0.11:2377`
const badJoin = (host: string) => `docker -H ${host} swarm join --token wrong 10.77.0.11:2377`
const waitFor = (port: number) => `until curl -s localhost:${port}; do sleep 0.1; done`
const page = "/usr/share/nginx/html"
const listNodes: Misses = ["docker node ls --format Leader Leader", "docker info --format Leader"]

export const misses: Readonly<Record<string, ReadonlyArray<Misses | undefined>>> = {
  containers: [
    ["docker run --rm hello-world 'Hello from Docker!'", "docker run --rm busybox echo 'Hello from Docker!'"],
    ["curl 'Welcome to nginx'", "docker run -d --name web -p 8081:80 nginx; echo Welcome to nginx", "docker rm -f web"],
    [
      "docker exec web 'echo Mine > index.html'",
      `docker exec web sh -c 'echo Mine > ${page}/a.html'; curl localhost:8080/a.html`,
    ],
    ["docker stop wep", "docker pause web", "docker unpause web"],
    [
      "docker run --name eater --memory true busybox",
      "docker run --name eater busybox true; docker inspect eater",
      "docker rm eater",
    ],
    ["docker rm wep", "docker rm eater", "docker create --name eater busybox"],
  ],
  images: [
    [
      "docker build -t site 'Successfully tagged site'",
      "docker pull nginx:alpine; docker tag nginx:alpine site",
      "docker rmi site",
    ],
    [
      "docker run -d --name site '<h1>'",
      `docker run -d --name site -p 8080:80 nginx; ${waitFor(8080)}`,
      "docker rm -f site",
    ],
    ["docker history COPY", "docker history nginx:alpine; echo COPY"],
    ["docker build -t site 'Using cache'", "docker build -t site site"],
    [
      "curl 'localhost:8080/Second edition' -f",
      `docker exec site sh -c 'echo Second edition > ${page}/index.html'; curl localhost:8080`,
    ],
  ],
  registry: [
    [
      "curl repositories",
      "docker run -d --name registry -p 5001:5000 registry:2; echo repositories",
      "docker rm -f registry",
    ],
    [
      "docker push 'digest: sha256'",
      "docker build -q -t localhost:5000/site:2 site; docker push localhost:5000/site:2",
    ],
    [
      "docker -H node2 run -d --name site node1:5000/site:3",
      "docker run -d --name site localhost:5000/site:1",
      "docker rm -f site",
    ],
  ],
  storage: [
    ["docker run --rm busybox 'No such file'", "docker run --rm busybox cat /list"],
    [
      "docker run --rm -v notes:/data busybox 'echo buy milk > /data/list'",
      "docker run --rm -v other:/data busybox sh -c 'echo buy milk > /data/list'; docker run --rm -v other:/data busybox cat /data/list",
      "docker run --rm -v notes:/data busybox sh -c 'echo buy milk > /data/list'; docker run --rm -v notes:/data busybox echo cat /data/list",
    ],
    [
      "docker -H node2 run --rm -v notes:/data busybox 'cat /data/list: No such file'",
      "docker -H node2 run --rm busybox cat /data/list",
      "docker -H node2 run --rm -v notes:/date busybox cat /data/list",
    ],
    ["docker run --rm busybox '<h1>'", "docker run --rm busybox echo '<h1>' /site/index.html"],
  ],
  machines: [
    [
      "docker run -d --name tough --restart maybe nginx",
      "docker run -d --name plain nginx; docker run -d --name tough nginx",
      "docker rm -f plain tough",
    ],
    ["drydock machine fail node1 never", "docker stop plain", "docker start plain"],
    ["docker -H node2 pull 'request canceled'", "drydock machine fail node2 registry-down"],
    ["drydock machine crash node9", "drydock machine crash node2"],
  ],
  applications: [
    ["docker compose up -d nothing", "docker compose up -d vote result"],
    ["curl ': 0 Dogs'", waitFor(8081)],
    ["docker compose stop ': 0 Dogs'", "docker compose stop worker; curl -s localhost:8081"],
    ["docker compose start '1 Dogs'", "curl -s localhost:8081; echo 1 Dogs"],
    ["docker compose down nothing", "docker compose stop redis"],
  ],
  "own-program": [
    ["docker build -t app 'Successfully tagged app'", "docker build -q -t other app"],
    ["curl 'visit 2'", "docker run -d --name app app; echo visit 2", "docker rm -f app"],
    [
      "docker exec Ahoy true",
      "sed -i s/Hello/Ahoy/ app/server.js; docker build -q -t app app; curl localhost:3000; echo Ahoy",
    ],
    [
      "docker service create -d --name app --replicas 3 app",
      "docker swarm init; docker service create --name app --replicas 3 app",
      "docker service rm app; until [ -z $(docker ps -qf label=com.docker.swarm.task) ]; do sleep 0.1; done; docker swarm leave -f",
    ],
    ["curl 'visit 2'", "curl localhost:3000; echo visit 2"],
  ],
  "first-swarm": [
    ["docker swarm init --nothing", "docker swarm leave -f; docker info"],
    [badJoin("node2"), join("node2", "worker"), "docker -H node2 swarm leave"],
    [
      badJoin("node4"),
      `${join("node4", "worker")}; ${join("node5", "manager")}`,
      "docker node demote node5; until docker -H node5 swarm leave; do sleep 0.1; done; docker -H node4 swarm leave; docker node rm -f node4 node5",
    ],
    [
      "docker stack deploy -c nothing.yml shop",
      "docker service create --name shop_web nginx",
      "docker service rm shop_web",
    ],
    ["docker service scale vote=6", "docker service scale shop_vote=5"],
    ["docker node update --availability drained node5", "docker node update --availability pause node5"],
  ],
  "lost-leader": [
    listNodes,
    ["drydock machine crash leader", "drydock machine crash worker1", "drydock machine start worker1"],
    undefined,
    ["drydock machine crash leader", "drydock machine crash worker1", "drydock machine start worker1"],
    ["docker service scale 'does not have a leader'", "docker node ls"],
    ["drydock machine start managers", "drydock machine start worker1"],
  ],
  partition: [
    listNodes,
    ["drydock machine cut leader", "drydock machine cut worker1", "drydock machine heal"],
    ["docker network create", "docker -H $leader network create local"],
    undefined,
    ["docker network create -d 'duo: swarm' duo", "docker -H $leader network create -d overlay trio; echo duo: swarm"],
    ["drydock machine heal all of it", "drydock machine start worker1"],
  ],
}
