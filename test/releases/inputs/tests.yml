stack: stack.yml
tests:
  it passes:
    - expect: { web: 1/1, within: 30s }
  it fails:
    - crash: node of web.1
    - expect: { web outage: 0 }
  it never starts:
    - expect: { large: 1/1, within: 5s }
