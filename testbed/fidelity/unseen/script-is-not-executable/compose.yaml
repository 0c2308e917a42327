# Mistake: a config has the mode 0444.
services:
  worker:
    image: busybox:1.36
    entrypoint: /worker.sh
    configs: [{ source: worker, target: /worker.sh }]
configs:
  worker: { file: ./worker.sh }
