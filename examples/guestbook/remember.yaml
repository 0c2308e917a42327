# A check that notices lost visits: drydock rehearse --real -f compose.yaml -f remember.yaml
services:
  remember:
    build: ./app
    command:
      - sh
      - -c
      - |
        case "$$DRYDOCK_REHEARSAL" in
          write) timeout 5 wget -qO- http://proxy/ ;;
          verify) timeout 5 wget -qO- http://proxy/count | grep '^[1-9]' || { echo "the visit is gone"; exit 1; } ;;
          *) timeout 5 wget -qO- http://proxy/count ;;
        esac
    deploy:
      labels: { drydock.check: "true" }
