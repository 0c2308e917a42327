# .woodpecker/rehearse.yml. REGISTRY is where you have pushed the release's image.
when:
  - event: [push, pull_request]
steps:
  - name: rehearse
    image: REGISTRY/drydock:0.16.0
    commands:
      - drydock rehearse docker-stack.yml
