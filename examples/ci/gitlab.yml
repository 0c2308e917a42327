# .gitlab-ci.yml. REGISTRY is where you have pushed the release's image.
rehearse:
  image: REGISTRY/drydock:0.16.0
  script:
    - drydock rehearse --junit rehearsal.xml --html rehearsal.html docker-stack.yml
  artifacts:
    when: always
    expose_as: Rehearsal
    paths: [rehearsal.html]
    reports:
      junit: rehearsal.xml
