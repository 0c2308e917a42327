# Whole projects: what is asked (default: config), the environment, and the files; a text alone is compose.yaml.
include:
  own .env reaches environment and secrets:
    files:
      compose.yaml: "include: [db/compose.yaml]\nservices: {web: {image: a, environment: [T, U]}}\n"
      .env: "U=outer\n"
      db/compose.yaml: "services: {db: {image: 'pg:$T', environment: [T, U], env_file: a.env, secrets: [s], build: {args: [T]}, labels: {t: $T}}}\nsecrets: {s: {environment: T}}\n"
      db/.env: "T=inner\n"
      db/a.env: "A=$T\nT\n"
  own .env and environment as a mapping:
    files:
      compose.yaml: "include: [db/compose.yaml]\n"
      db/compose.yaml: "services: {db: {image: pg, environment: {T: , V: $T}}}\n"
      db/.env: "T=inner\n"
  the outer environment wins:
    env: {T: process}
    files:
      compose.yaml: "include: [db/compose.yaml]\n"
      .env: "U=outer\n"
      db/compose.yaml: "services: {db: {image: 'pg:$T-$U', environment: [T, U]}}\n"
      db/.env: "T=inner\nU=inner\n"
  env_file of an include:
    files:
      compose.yaml: "include: [{path: db/compose.yaml, env_file: [x.env, y.env]}]\n"
      x.env: "T=x\nU=x\n"
      y.env: "T=y\n"
      db/compose.yaml: "services: {db: {image: 'pg:$T-$U', environment: [T, U]}}\n"
      db/.env: "T=inner\n"
  missing env_file of an include:
    files:
      compose.yaml: "include: [{path: db/compose.yaml, env_file: x.env}]\n"
      db/compose.yaml: "services: {db: {image: pg}}\n"
  dev null as env_file:
    files:
      compose.yaml: "include: [{path: db/compose.yaml, env_file: /dev/null}]\n"
      db/compose.yaml: "services: {db: {image: 'pg:$T'}}\n"
      db/.env: "T=inner\n"
  project_directory:
    files:
      compose.yaml: "include: [{path: db/compose.yaml, project_directory: other}]\n"
      db/compose.yaml: "services: {db: {image: 'pg:$T', volumes: ['./d:/d'], build: b, env_file: e.env}}\n"
      db/.env: "T=db\n"
      other/.env: "T=other\n"
      other/e.env: "E=1\n"
  several paths:
    files:
      compose.yaml: "include:\n  - path: [db/compose.yaml, over.yaml]\n"
      db/compose.yaml: "services: {db: {image: pg, volumes: ['./d:/d'], ports: ['1:1']}}\n"
      over.yaml: "services: {db: {image: my, volumes: ['./e:/e'], ports: !override ['2:2']}}\n"
  the same volume twice, alike:
    files:
      compose.yaml: "include: [db/compose.yaml]\nservices: {web: {image: a, volumes: ['v:/v']}}\nvolumes: {v: {driver: x}}\n"
      db/compose.yaml: "services: {db: {image: pg, volumes: ['v:/v']}}\nvolumes: {v: {driver: x}}\n"
  a network in both, without a word:
    files:
      compose.yaml: "include: [db/compose.yaml]\nservices: {web: {image: a, networks: [n]}}\nnetworks: {n: }\n"
      db/compose.yaml: "services: {db: {image: pg, networks: [n]}}\nnetworks: {n: }\n"
  an override file changes what is included:
    args: [-f, compose.yaml, -f, over.yaml, config]
    files:
      compose.yaml: "include: [db/compose.yaml]\n"
      over.yaml: "services: {db: {user: me, environment: !reset {}, ports: !override ['2:2']}}\n"
      db/compose.yaml: "services: {db: {image: pg, environment: {A: 1}, ports: ['1:1']}}\n"
  within one another:
    files:
      compose.yaml: "include: [a/compose.yaml]\nservices: {web: {image: 'w:${A:-none}-${B:-none}'}}\n"
      a/compose.yaml: "include: [b/compose.yaml]\nservices: {a: {image: 'a:${A}-${B:-none}', volumes: ['./x:/x'], depends_on: [b]}}\n"
      a/.env: "A=a\n"
      a/b/compose.yaml: "services: {b: {image: 'b:${A}-${B}', volumes: ['./x:/x', '../y:/y'], environment: [A, B]}}\n"
      a/b/.env: "A=b\nB=b\n"
  a circle:
    files:
      compose.yaml: "include: [a.yaml]\n"
      a.yaml: "include: [compose.yaml]\nservices: {a: {image: a}}\n"
  missing:
    files: {compose.yaml: "include: [nope.yaml]\n"}
  not a list: "include: a.yaml\n"
  with name, profiles and x keys:
    files:
      compose.yaml: "include: [a.yaml]\nx-a: 1\nservices: {web: {image: a}}\n"
      a.yaml: "name: other\nx-a: 2\nx-b: 3\nservices: {a: {image: a, profiles: [p]}, b: {image: b}}\n"
  an extending service of an included file:
    files:
      compose.yaml: "include: [db/compose.yaml]\n"
      db/compose.yaml: "services: {db: {extends: {file: base/b.yaml, service: b}, environment: [T]}}\n"
      db/.env: "T=inner\n"
      db/base/b.yaml: "services: {b: {image: 'b:$T', volumes: ['./d:/d'], env_file: e.env}}\n"
      db/base/e.env: "E=$T\n"
extends:
  resets in the file that is reached:
    files:
      compose.yaml: "services: {web: {extends: {file: a.yaml, service: web}, image: w}}\n"
      a.yaml: "services:\n  web: {extends: base, ports: !reset [], command: !reset null, environment: !override {C: 3}}\n  base: {image: b, ports: ['1:1'], command: x, environment: {A: 1}}\n"
  resets in both files:
    files:
      compose.yaml: "services: {web: {extends: {file: a.yaml, service: web}, ports: !reset [], dns: !override [3.3.3.3]}}\n"
      a.yaml: "services:\n  web: {extends: base, environment: !reset {}, dns: [2.2.2.2]}\n  base: {image: b, ports: ['1:1'], environment: {A: 1}, dns: [1.1.1.1]}\n"
  resets through two files:
    files:
      compose.yaml: "services: {web: {extends: {file: a.yaml, service: web}}}\n"
      a.yaml: "services: {web: {extends: {file: b.yaml, service: web}, ports: !override ['2:2'], labels: !reset {}}}\n"
      b.yaml: "services: {web: {image: b, ports: ['1:1'], labels: {a: 1}, user: me}}\n"
  resets in the same file: "services:\n  a: {extends: b, ports: !override ['2:2'], environment: {A: !reset null, C: 3}}\n  b: {image: b, ports: ['1:1'], environment: {A: 1, B: 2}}\n"
  overrides of a whole service: "services:\n  a: !override {extends: b, image: x}\n  b: {image: b, ports: ['1:1']}\n"
  a chain: "services:\n  a: {extends: b, labels: {a: 1}}\n  b: {extends: {service: c}, labels: {b: 1}}\n  c: {image: c, labels: {c: 1}, depends_on: [d], profiles: [p]}\n  d: {image: d}\n"
  lists and mappings: "services:\n  a: {extends: b, environment: [A=2], ports: ['2:2'], volumes: ['/x'], command: c, healthcheck: {test: x}, networks: [n], depends_on: [d], logging: {driver: b}, ulimits: {nofile: 3}}\n  b: {image: b, environment: {A: 1, B: 1}, ports: ['1:1'], volumes: ['./y:/x'], command: [d], healthcheck: {test: y, retries: 3}, networks: {default: {aliases: [z]}}, depends_on: {d: {condition: service_healthy}}, logging: {driver: a, options: {x: y}}, ulimits: {nofile: {soft: 1, hard: 2}}}\n  d: {image: d}\nnetworks: {n: }\n"
  paths of another folder:
    files:
      compose.yaml: "services: {web: {extends: {file: sub/a.yaml, service: a}}}\n"
      sub/a.yaml: "services: {a: {build: ., env_file: a.env, volumes: ['./x:/x', 'v:/v'], develop: {watch: [{path: ., action: rebuild}]}, extends: {file: ../b.yaml, service: b}}}\n"
      sub/a.env: "A=1\n"
      b.yaml: "services: {b: {image: b, volumes: ['./y:/y'], label_file: l.env}}\n"
      l.env: "L=1\n"
    args: [config, --no-consistency]
  a missing service: "services: {a: {extends: nope}}\n"
  a missing service of a file:
    files: {compose.yaml: "services: {a: {extends: {file: b.yaml, service: nope}}}\n", b.yaml: "services: {b: {image: b}}\n"}
  a missing file: "services: {a: {extends: {file: b.yaml, service: nope}}}\n"
  a file without services:
    files: {compose.yaml: "services: {a: {extends: {file: b.yaml, service: nope}}}\n", b.yaml: "volumes: {b: }\n"}
  a circle: "services:\n  a: {extends: b}\n  b: {extends: a}\n"
  itself by another file:
    files: {compose.yaml: "services: {a: {extends: {file: b.yaml, service: a}}}\n", b.yaml: "services: {a: {extends: {file: b.yaml, service: a}}}\n"}
  unset variables of the file:
    files: {compose.yaml: "services: {a: {extends: {file: b.yaml, service: a}}}\n", b.yaml: "services: {a: {image: 'a:$X'}}\n", .env: "X=5\n"}
tags:
  merge key beside a reset: "x-a: &a {command: [a], user: me}\nservices:\n  web:\n    <<: *a\n    image: w\n    command: !reset []\n"
  merge key beside a reset, over a file:
    args: [-f, compose.yaml, -f, b.yaml, config]
    files:
      compose.yaml: "services: {web: {image: w, command: first, user: u}}\n"
      b.yaml: "x-a: &a {command: [a], user: me}\nservices:\n  web:\n    <<: *a\n    command: !reset []\n"
  merge key beside an override: "x-a: &a {ports: ['1:1'], user: me}\nservices:\n  web:\n    <<: *a\n    image: w\n    ports: !override ['2:2']\n"
  a reset within what is merged: "x-a: &a {command: !reset [a], user: me}\nservices:\n  web:\n    <<: *a\n    image: w\n    command: b\n"
  a list of merges beside a reset: "x-a: &a {command: [a], user: me}\nx-b: &b {user: you, tty: true}\nservices:\n  web:\n    <<: [*a, *b]\n    image: w\n    user: !reset null\n"
  two files:
    args: [-f, compose.yaml, -f, b.yaml, config]
    files:
      compose.yaml: "services: {web: {image: w, ports: ['1:1'], environment: {A: 1, B: 2}, dns: [1.1.1.1], depends_on: [db], command: x}, db: {image: db}, gone: {image: g}}\nvolumes: {v: {driver: x}}\n"
      b.yaml: "services: {web: {ports: !reset [], environment: {A: !reset null}, dns: !override [2.2.2.2], depends_on: !reset [], command: !reset }, gone: !reset }\nvolumes: !reset \n"
  items of a list:
    args: [-f, compose.yaml, -f, b.yaml, config]
    files:
      compose.yaml: "services: {web: {image: w, ports: ['1:1', '2:2']}}\n"
      b.yaml: "services: {web: {ports: [!reset '1:1', '3:3']}}\n"
  override of the whole services:
    args: [-f, compose.yaml, -f, b.yaml, config]
    files:
      compose.yaml: "services: {web: {image: w}, db: {image: d}}\n"
      b.yaml: "services: !override {web: {image: x}}\n"
  nested overrides:
    args: [-f, compose.yaml, -f, b.yaml, config]
    files:
      compose.yaml: "services: {web: {image: w, deploy: {replicas: 2, resources: {limits: {cpus: 1}}}}}\n"
      b.yaml: "services: {web: {deploy: !override {labels: {a: !reset 1, b: 2}}}}\n"
  anchors of services: "x-a: &a\n  image: w\n  environment: &e {A: 1}\nservices:\n  web: *a\n  two:\n    <<: *a\n    environment:\n      <<: *e\n      B: 2\n"
  an unknown tag: "services: {web: {image: !foo w, command: !foo [a]}}\n"
files:
  merged:
    args: [-f, compose.yaml, -f, b.yaml, config]
    files:
      compose.yaml: "services: {web: {image: w, ports: ['1:1'], expose: [5], environment: {A: 1, B: 1}, volumes: ['./a:/a', 'v:/v'], networks: [n], build: ., labels: [a=1], secrets: [s], cap_add: [X], command: c, deploy: {placement: {constraints: [a]}}, dns: 1.1.1.1, tmpfs: /t, extra_hosts: ['a:1.1.1.1'], profiles: [], logging: {driver: x, options: {a: b}}, ulimits: {nproc: 5}, env_file: a.env}}\nvolumes: {v: {labels: {a: 1}}}\nnetworks: {n: {ipam: {config: [{subnet: 10.0.0.0/24}]}}}\nsecrets: {s: {file: a.env}}\n"
      b.yaml: "services: {web: {ports: ['1:1/udp', '2:2'], expose: [5, 6], environment: [B=2, C], volumes: ['./b:/a', 'v:/w'], networks: {n: {aliases: [x]}, m: }, build: {target: t}, labels: {a: 2, b: 3}, secrets: [{source: s, target: y}], cap_add: [X, Y], command: [d], deploy: {placement: {constraints: [b]}}, dns: [2.2.2.2], tmpfs: ['/u'], extra_hosts: {b: 2.2.2.2}, logging: {options: {c: d}}, ulimits: {nproc: {soft: 1, hard: 2}}, env_file: [b.env]}}\nvolumes: {v: {labels: [b=2]}}\nnetworks: {n: {ipam: {config: [{subnet: 10.0.0.0/24, gateway: 10.0.0.1}, {subnet: 10.0.1.0/24}]}}, m: {driver: overlay}}\n"
      a.env: "E=a\nF=a\n"
      b.env: "E=b\n"
  what cannot be joined:
    args: [-f, compose.yaml, -f, b.yaml, config]
    files: {compose.yaml: "services: {web: {image: w, ports: ['1:1']}}\n", b.yaml: "services: {web: {ports: {a: b}}}\n"}
  null over a value:
    args: [-f, compose.yaml, -f, b.yaml, config]
    files: {compose.yaml: "services: {web: {image: w, command: x, ports: ['1:1'], environment: {A: 1}, deploy: {replicas: 1}}}\n", b.yaml: "services: {web: {command: , environment: , deploy: }}\n"}
  several documents: "services: {web: {image: a, ports: ['1:1']}}\n---\nservices: {web: {user: me, ports: !override ['2:2']}}\n"
  an override file is found:
    files: {compose.yaml: "services: {web: {image: w}}\n", compose.override.yaml: "services: {web: {user: me}}\n"}
  an empty file: ""
  a file without services: "volumes: {v: }\n"
  a folder above:
    args: [--project-directory, sub, -f, compose.yaml, config]
    files: {compose.yaml: "services: {web: {image: 'w:$A', volumes: ['./x:/x']}}\n", sub/.env: "A=sub\n", .env: "A=top\n"}
  environment files:
    args: [--env-file, a.env, --env-file, b.env, config]
    files: {compose.yaml: "services: {web: {image: 'w:$A-$B-$C', environment: [A, B]}}\n", a.env: "A=a\nB=a\n", b.env: "B=b-$A\n", .env: "C=c\n"}
  .env with hard values:
    files: {compose.yaml: "services: {web: {image: w, environment: [A, B, C, D, E, F, 9X]}}\n", .env: "A=\"x y\" # c\nB='$A'\nC=$A-${Z:-z}\nD=\\$A\nexport E=\"$$A\"\nF=a#b #c\n9X=9\n"}
names:
  of the file: "name: My Shop!\nservices: {web: {image: a, container_name: $COMPOSE_PROJECT_NAME}}\n"
  of a variable: "name: a-${V:-x}\nservices: {web: {image: a}}\nvolumes: {v: {name: '${COMPOSE_PROJECT_NAME}_v'}}\n"
  of the command line: {args: [-p, other, config], files: {compose.yaml: "name: mine\nservices: {web: {image: a}}\n"}}
  of the environment: {env: {COMPOSE_PROJECT_NAME: envy}, files: {compose.yaml: "name: mine\nservices: {web: {image: a}}\n"}}
  that may not be: {args: [-p, "My Shop", config], files: {compose.yaml: "services: {web: {image: a}}\n"}}
  empty: "name: ''\nservices: {web: {image: a}}\n"
  of services: "services: {my.web-1_x: {image: a}}\n"
  of services that may not be: "services: {'my web': {image: a}}\n"
interpolation:
  forms:
    env: {SET: set, EMPTY: ''}
    files: {compose.yaml: "services:\n  web:\n    image: a\n    environment:\n      A: '$SET ${SET} ${SET:-d} ${SET-d} ${SET:+p} ${SET+p}'\n      B: '$EMPTY ${EMPTY:-d} ${EMPTY-d} ${EMPTY:+p} ${EMPTY+p}'\n      C: '$NO ${NO:-d} ${NO-d} ${NO:+p} ${NO+p}'\n      D: '${NO:-${SET}} ${NO:-${NO2:-deep}} ${SET:+${EMPTY:-x}}'\n      E: '$$SET $${SET} ${NO:-a$$b}'\n      F: '${NO:-{a}} ${NO:-a:b-c?d+e}'\n      G: '$SET-x ${set} $SET$SET'\n"}
  required: "services: {web: {image: 'a:${A:?say it}'}}\n"
  required without a reason: "services: {web: {image: 'a:${A?}'}}\n"
  not closed: "services: {web: {image: 'a:${A'}}\n"
  a lone dollar: "services: {web: {image: 'a$'}}\n"
  a dollar and a digit: "services: {web: {image: a, command: 'a $1 b'}}\n"
  empty braces: "services: {web: {image: 'a${}'}}\n"
  a bad name: "services: {web: {image: 'a${a b}'}}\n"
  casts: {env: {N: '3', B: 'true', F: '0.5'}, files: {compose.yaml: "services: {web: {image: a, scale: $N, init: $B, cpus: $F, mem_limit: '${N}m', pids_limit: $N, ports: [{target: $N, published: $N}], ulimits: {a: $N}, deploy: {resources: {limits: {cpus: $F}}}, healthcheck: {retries: $N, disable: $B}}}\nnetworks: {default: {internal: $B, enable_ipv6: $B}}\n"}}
  a cast that fails: {env: {N: three}, files: {compose.yaml: "services: {web: {image: a, scale: $N}}\n"}}
  a boolean that fails: {env: {N: '1'}, files: {compose.yaml: "services: {web: {image: a, init: $N}}\n"}}
  an empty number: "services: {web: {image: a, scale: $N}}\n"
  keys are left: {env: {K: k}, files: {compose.yaml: "services: {web: {image: a, environment: {$K: $K}, labels: ['$K=$K']}}\n"}}
  none: {args: [config, --no-interpolate], env: {K: k}, files: {compose.yaml: "services: {web: {image: 'a:$K', ports: ['$K:80', '1:1'], environment: {A: $K, B: }, volumes: ['./$K:/a', '${K}:/b'], deploy: {replicas: $K}, command: echo $$x}}\nx-a: 1\n"}}
profiles:
  none active: "services: {a: {image: a, profiles: [p]}, b: {image: b}}\n"
  one active: {args: [--profile, p, config], files: {compose.yaml: "services: {a: {image: a, profiles: [p]}, b: {image: b, profiles: [q]}}\n"}}
  all: {args: [--profile, '*', config], files: {compose.yaml: "services: {a: {image: a, profiles: [p]}, b: {image: b, profiles: [q]}}\n"}}
  of the environment: {env: {COMPOSE_PROFILES: 'p,q'}, files: {compose.yaml: "services: {a: {image: a, profiles: [p]}, b: {image: b, profiles: [q]}, c: {image: c, profiles: [r]}}\n"}}
  a dependency that is off: "services: {a: {image: a, profiles: [p]}, b: {image: b, depends_on: [a]}}\n"
  a dependency that is off and may be: "services: {a: {image: a, profiles: [p]}, b: {image: b, depends_on: {a: {condition: service_started, required: false}}}}\n"
  a service that is asked for by name: {args: [config, a], files: {compose.yaml: "services: {a: {image: a, profiles: [p], networks: [n]}, b: {image: b}, c: {image: c, profiles: [p]}}\nnetworks: {n: }\n"}}
  mistakes of what is off: "services: {a: {profiles: [p], networks: [nope]}, b: {image: b}}\n"
dependencies:
  implied: "services:\n  a: {image: a, links: [b, 'c:x'], network_mode: 'service:d', ipc: 'service:e', volumes_from: ['f:ro']}\n  b: {image: b}\n  c: {image: c}\n  d: {image: d}\n  e: {image: e}\n  f: {image: f}\n"
  in the long form: "services:\n  a: {image: a, depends_on: {b: {condition: service_healthy, restart: true}, c: {condition: service_completed_successfully, required: false}}}\n  b: {image: b}\n  c: {image: c}\n"
  a circle: "services:\n  a: {image: a, depends_on: [b]}\n  b: {image: b, depends_on: [c]}\n  c: {image: c, depends_on: [a]}\n"
  by variables: {env: {R: 'true'}, files: {compose.yaml: "services:\n  a: {image: a, depends_on: {b: {condition: service_healthy, restart: $R}}}\n  b: {image: b}\n"}}
  a build of another service: "services:\n  a: {build: {context: ., additional_contexts: {x: 'service:b'}}}\n  b: {build: .}\n"
  the same container name twice: "services: {a: {image: a, container_name: x}, b: {image: b, container_name: x}}\n"
objects:
  networks: "services: {a: {image: a, networks: [n, e, x, default]}}\nnetworks:\n  n: {driver: bridge, driver_opts: {a: 1}, ipam: {driver: default, config: [{subnet: 10.0.0.0/24, gateway: 10.0.0.1, ip_range: 10.0.0.0/25, aux_addresses: {h: 10.0.0.5}}]}, internal: true, attachable: true, enable_ipv4: false, enable_ipv6: true, labels: {a: 1}}\n  e: {external: true}\n  x: {external: true, name: other, x-a: 1}\n  default: {name: mine}\n"
  an external network by its old name: "services: {a: {image: a, networks: [e]}}\nnetworks: {e: {external: {name: other}}}\n"
  an external network with two names: "services: {a: {image: a, networks: [e]}}\nnetworks: {e: {name: x, external: {name: other}}}\n"
  an external network with more: "services: {a: {image: a, networks: [e]}}\nnetworks: {e: {external: true, driver: x}}\n"
  external as text: "services: {a: {image: a, networks: [e]}}\nnetworks: {e: {external: 'true'}}\n"
  ipam options: "services: {a: {image: a, networks: [e]}}\nnetworks: {e: {ipam: {options: {a: b}}}}\n"
  volumes: "services: {a: {image: a, volumes: ['v:/v', 'e:/e', 'l:/l', 'n:/n']}}\nvolumes:\n  v: {driver: x, driver_opts: {a: 1, b: c}, labels: [a=1]}\n  e: {external: true}\n  l: {driver: local, driver_opts: {type: none, o: bind, device: ./x}}\n  n: {name: own}\n"
  an external volume with more: "services: {a: {image: a, volumes: ['e:/e']}}\nvolumes: {e: {external: true, driver: x}}\n"
  an external volume with labels: "services: {a: {image: a, volumes: ['e:/e']}}\nvolumes: {e: {external: true, labels: {a: b}}}\n"
  a volume of a CSI plug-in: "services: {a: {image: a, volumes: ['e:/e']}}\nvolumes: {e: {x-cluster-spec: {group: a}}}\n"
  secrets: {env: {T: tee}, files: {compose.yaml: "services: {a: {image: a, secrets: [f, t, e, d]}}\nsecrets:\n  f: {file: ./f}\n  t: {environment: T, labels: {a: 1}}\n  e: {external: true, name: x}\n  d: {driver: x, driver_opts: {a: b}, template_driver: golang}\n"}}
  a secret of nothing: "services: {a: {image: a, secrets: [s]}}\nsecrets: {s: {}}\n"
  a null secret: "services: {a: {image: a, secrets: [s]}}\nsecrets: {s: }\n"
  a secret of two things: "services: {a: {image: a, secrets: [s]}}\nsecrets: {s: {file: a, environment: b}}\n"
  a secret that is external and a file: "services: {a: {image: a, secrets: [s]}}\nsecrets: {s: {file: a, external: true}}\n"
  a secret with a content: "services: {a: {image: a, secrets: [s]}}\nsecrets: {s: {content: a}}\n"
  a secret of an unset variable: "services: {a: {image: a, secrets: [s]}}\nsecrets: {s: {environment: NOPE}}\n"
  configs: {env: {T: tee}, files: {compose.yaml: "services: {a: {image: a, configs: [f, t, c, e]}}\nconfigs:\n  f: {file: ../f}\n  t: {environment: T}\n  c: {content: \"a $T\\nb $$x\\n\"}\n  e: {external: true}\n"}}
  a config of two things: "services: {a: {image: a, configs: [s]}}\nconfigs: {s: {file: a, content: b}}\n"
  an external secret that is false: "services: {a: {image: a, secrets: [s]}}\nsecrets: {s: {external: false}}\n"
  models: "services: {a: {image: a, models: {m: {endpoint_var: E}, n: }}}\nmodels:\n  m: {model: ai/x, context_size: 1024, runtime_flags: [--a, b]}\n  n: {model: ai/y, name: z, x-a: 1}\n"
  a model of nothing: "services: {a: {image: a, models: [m]}}\nmodels: {m: {}}\n"
  what no service uses: "services: {a: {image: a}}\nnetworks: {n: }\nvolumes: {v: }\nsecrets: {s: {file: a}}\nconfigs: {c: {file: a}}\nmodels: {m: {model: a}}\n"
  all that is there: {args: [--all-resources, config], files: {compose.yaml: "services: {a: {image: a}}\nnetworks: {n: }\nvolumes: {v: }\nsecrets: {s: {file: a}}\nconfigs: {c: {file: a}}\nmodels: {m: {model: a}}\n"}}
  unknown keys: "services: {a: {image: a}}\nfoo: 1\n"
  x keys everywhere: "x-b: {b: 1, a: [1, 2.50, true, null, 2020-01-02]}\nx-a: text\nservices: {a: {image: a, x-s: 1, build: {x-b: 1}}}\nnetworks: {default: {x-n: 1}}\n"
yaml:
  keys that are no texts: "services: {1: {image: a}}\n"
  a key that stands twice: "services:\n  web: {image: a}\n  web: {image: b}\n"
  tabs: "services:\n\tweb: {image: a}\n"
  scalars: "services:\n  web:\n    image: a\n    environment:\n      A: 0o17\n      B: 0b11\n      C: 1_000\n      D: -0.0\n      E: 1e10\n      F: 123456789.125\n      G: 0.00001\n      H: +5\n      I: .5\n      J: 09\n      K: 0x1F\n      L: 1.0\n      M: 1:30\n"
  long and folded texts: "services:\n  web:\n    image: a\n    command: >-\n      a b\n      c\n    labels:\n      a: |\n        x\n        y\n      b: |+\n        x\n\n      c: 'a very long text that goes on and on and on beyond the eighty columns at which some printers break their lines'\n"
  a version: "version: '3.8'\nservices: {web: {image: a}}\n"
  a version as a number: "version: 3.8\nservices: {web: {image: a}}\n"
questions:
  services: &all
    args: [config, --services]
    env: {TAG: "5"}
    files: &files
      compose.yaml: "name: q\nservices:\n  web: {image: 'web:${TAG:-1}', depends_on: [db], networks: [n], volumes: ['v:/v'], env_file: a.env, profiles: []}\n  db: {image: db, environment: {P: '${PW:?needed}', Q: '${Q-}'}, build: .}\n  job: {build: ./job, profiles: [x], models: [m], volumes: ['./a:/a']}\n  other: {image: o, labels: {a: '${TAG:+set}', b: '${L:-${M:-deep}}'}, secrets: [s], configs: [c]}\nnetworks: {n: , unused: }\nvolumes: {v: , w: }\nmodels: {m: {model: ai/m}}\nsecrets: {s: {environment: PW}}\nconfigs: {c: {content: $TAG}}\n"
      .env: "PW=pass\nOTHER=1\n"
      a.env: "A=$TAG\n"
  one service: {<<: *all, args: [config, db]}
  a service and what it needs: {<<: *all, args: [config, web]}
  two services: {<<: *all, args: [config, other, db]}
  a service that is off: {<<: *all, args: [config, job]}
  no such service: {<<: *all, args: [config, nope]}
  volumes: {<<: *all, args: [config, --volumes]}
  networks: {<<: *all, args: [config, --networks]}
  models: {<<: *all, args: [config, --models]}
  models of a profile: {<<: *all, args: [--profile, x, config, --models]}
  images: {<<: *all, args: [config, --images]}
  images of a service: {<<: *all, args: [config, --images, web]}
  images of all: {<<: *all, args: [--profile, x, config, --images]}
  profiles: {<<: *all, args: [config, --profiles]}
  variables: {<<: *all, args: [config, --variables]}
  variables as JSON: {<<: *all, args: [config, --variables, --format, json]}
  variables as YAML: {<<: *all, args: [config, --variables, --format, yaml]}
  environment: {<<: *all, args: [config, --environment]}
  hash of one: {<<: *all, args: [config, --hash, db]}
  hash of two: {<<: *all, args: [config, --hash, 'other,db']}
  hash of none: {<<: *all, args: [config, --hash, nope]}
  as JSON: {<<: *all, args: [config, --format, json]}
  as something else: {<<: *all, args: [config, --format, xml]}
  quiet: {<<: *all, args: [config, -q]}
  without interpolation: {<<: *all, args: [config, --no-interpolate]}
  without interpolation as JSON: {<<: *all, args: [config, --no-interpolate, --format, json]}
  without interpolation, services: {<<: *all, args: [config, --no-interpolate, --images]}
  without normalisation: {<<: *all, args: [config, --no-normalize]}
  without path resolution: {<<: *all, args: [--profile, x, config, --no-path-resolution]}
  without consistency: {args: [config, --no-consistency], files: {compose.yaml: "services: {a: {networks: [nope], depends_on: [b], secrets: [s]}}\n"}}
  compatibility: {<<: *all, args: [--compatibility, config]}
  all resources after a file: {<<: *all, args: [-f, compose.yaml, --all-resources, config]}
  global options that change nothing here: {<<: *all, args: [--ansi, never, --progress, plain, --parallel, '3', --dry-run, config, --services]}
  an unknown option: {<<: *all, args: [config, --foo]}
  resolved digests: {<<: *all, args: [config, --lock-image-digests], files: {compose.yaml: "services: {a: {image: 'a@sha256:0123456789012345678901234567890123456789012345678901234567890123', user: x}}\n"}}
