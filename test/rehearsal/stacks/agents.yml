# A management interface with an agent on every node.
services:
  agent:
    image: portainer/agent:2.21.1
    volumes: ["/var/run/docker.sock:/var/run/docker.sock"]
    deploy: { mode: global }
  portainer:
    image: portainer/portainer-ce:2.21.1
    command: -H tcp://tasks.agent:9001
    ports: ["9000:9000"]
    volumes: ["portainer:/data"]
    deploy: { placement: { constraints: [node.role == manager] } }
volumes: { portainer: }
