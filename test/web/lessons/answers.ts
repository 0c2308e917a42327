/**
 * An answer to a step (from 1) of a lesson in `web/lessons/texts/`: the lines that are typed, after the lesson's own commands
 * for all earlier steps. A line that does not end gets a ctrl-C before the next.
 */
export type Answer = readonly [
  lesson: string,
  step: number,
  verdict: "right" | "wrong",
  ...lines: ReadonlyArray<string>,
]

/** In the place of a line: the page is reloaded. */
export const reload = "(reload)"

const writeList = "docker run --rm busybox sh -c 'echo buy milk > /list'"
const writeNotes = "docker run --rm -v notes:/data busybox sh -c 'echo buy milk > /data/list'"
const fillMemory = "busybox sh -c 'x=x; while true; do x=$x$x; done'"
const voteDogs = "curl -s -d vote=b localhost:8080"

export const answers: ReadonlyArray<Answer> = [
  ["containers", 1, "right", "docker pull hello-world", "docker run $(docker images -q hello-world)"],
  [
    "containers",
    2,
    "right",
    "docker run -d --name web -p 8080:80 nginx",
    reload,
    "until curl -s node1:8080; do sleep 1; done",
  ],
  ["containers", 5, "right", `docker run --rm --name eater -m 16m ${fillMemory}`],
  ["images", 3, "right", "docker history $(docker images -q site)"],
  ["images", 3, "wrong", "docker images site"],
  ["registry", 3, "right", "docker -H node2 run -d --name site 10.77.0.11:5000/site:1"],
  [
    "registry",
    3,
    "wrong",
    "docker -H node2 build -t node1:5000/site:1 site",
    "docker -H node2 run -d --name site node1:5000/site:1",
  ],
  ["storage", 1, "right", writeList, "docker run --rm busybox ls /list"],
  ["storage", 1, "right", writeList, reload, "docker run --rm busybox ls /"],
  ["storage", 1, "right", writeList, "docker run --rm alpine test -f /list"],
  ["storage", 1, "wrong", writeList, writeList],
  ["storage", 1, "wrong", writeList, "docker run --rm alpine true"],
  ["storage", 2, "right", writeNotes, "docker run --rm -v notes:/data -w /data busybox cat list"],
  ["storage", 2, "right", writeNotes, "docker run -d --name web -v notes:/n nginx", "docker exec web cat /n/list"],
  ["storage", 2, "right", writeNotes, reload, "docker run --rm -v notes:/data busybox grep milk /data/list"],
  [
    "storage",
    2,
    "wrong",
    writeNotes,
    "docker run --rm busybox sh -c 'mkdir /data; echo a > /data/list; cat /data/list'",
  ],
  ["storage", 3, "right", "docker -H node2 run --rm -v notes:/n busybox ls -l /n"],
  ["storage", 3, "wrong", "docker -H node2 run --rm -v notes:/n busybox touch /n/list"],
  ["storage", 3, "wrong", "docker -H node2 run --rm -v notes:/n busybox true"],
  [
    "storage",
    4,
    "right",
    "docker run -d -p 80:80 -v ./site:/usr/share/nginx/html nginx",
    "until curl -s localhost; do sleep 1; done",
  ],
  ["machines", 3, "right", "drydock machine fail node2 registry-down", "docker -H node2 run --rm alpine:3.20 true"],
  ["machines", 3, "wrong", "drydock machine fail node2 registry-down", "docker -H node2 pull nginx:alpine"],
  [
    "applications",
    3,
    "right",
    voteDogs,
    "until curl -s localhost:8081 | grep '1 Dogs'; do sleep 1; done",
    "docker compose stop worker",
    voteDogs,
    reload,
    "curl localhost:8081",
  ],
  ["applications", 3, "wrong", voteDogs, "docker compose stop worker", "curl localhost:8081"],
  ["lost-leader", 1, "wrong", "docker service ls"],
  ["lost-leader", 1, "wrong", "docker service ps shop_vote"],
  ["lost-leader", 1, "wrong", "docker service scale shop_vote=3"],
  ["lost-leader", 5, "right", "docker stack deploy -c docker-stack.yml shop"],
  ["lost-leader", 5, "wrong", "docker stack ls"],
  [
    "own-program",
    3,
    "right",
    "sed -i s/Hello/Ahoy/ app/server.js",
    "docker build -t app:2 app && docker rm -f app && docker run -d --name app -p 3000:3000 app:2",
    "until curl -s localhost:3000; do sleep 1; done",
  ],
  ["applications", 5, "right", "docker run -d nginx", "docker compose down"],
  ["lost-leader", 5, "right", "docker service rm shop_vote"],
  ["lost-leader", 5, "right", "docker service update --image nginx shop_vote"],
  ["lost-leader", 5, "right", "docker service create -d nginx"],
  ["lost-leader", 5, "wrong", "docker service inspect shop_vote"],
  ["partition", 3, "right", "docker -H $leader network create -d overlay solo"],
  ["partition", 5, "right", "docker network create -d overlay --attachable duo"],
  ["first-swarm", 2, "wrong", "docker -H node2 swarm init", "docker -H node3 swarm init"],
  ["first-swarm", 3, "wrong", "docker node demote node2 node3"],
  [
    "images",
    2,
    "wrong",
    "docker run -d --name site site",
    "docker run -d -p 8080:80 nginx",
    "sleep 5",
    "curl localhost:8080",
  ],
  ["lost-leader", 5, "wrong", "docker service logs shop_vote"],
  ["lost-leader", 5, "wrong", "docker -H worker1 service scale -d shop_vote=9"],
  [
    "own-program",
    3,
    "wrong",
    "docker exec app sed -i s/Hello/Ahoy/ server.js",
    "docker restart app",
    "sleep 5",
    "curl localhost:3000",
  ],
  [
    "partition",
    2,
    "right",
    "for m in manager1 manager2 manager3; do [ $m = $leader ] || drydock machine cut $leader $m; done",
  ],
]
