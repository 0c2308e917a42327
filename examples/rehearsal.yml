# What the voting app has to survive on Docker Swarm: drydock rehearse examples/rehearsal.yml
stack: voting-app.yml
cluster: { as: swarm, managers: 3, workers: 3 }
load: { vote: 100/s }
tests:
  votes are counted while a node is drained:
    - drain: node of vote.1
    - expect: { vote: 2/2, within: 30s }
    - expect: { vote outage: 0, vote errors: < 30% }
  the leader is lost:
    - crash: leader
    - expect: { vote: 2/2, worker: 1/1, within: 1m }
  redis has a short pause:
    - scale: { redis: 0 }
    - wait: 10s
    - scale: { redis: 1 }
    - expect: { redis: 1/1, vote errors: < 50%, within: 20s }
