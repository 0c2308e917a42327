# Correct: the worker is healthy while its heartbeat file is fresh.
services:
  worker:
    image: busybox:1.36
    entrypoint: /worker.sh
    configs: [{ source: worker, target: /worker.sh, mode: 0555 }]
    healthcheck:
      test: test $$(( $$(date +%s) - $$(stat -c %Y /tmp/heartbeat) )) -lt 15
      interval: 3s
configs:
  worker: { file: ./worker.sh }
