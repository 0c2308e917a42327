# Correct: a map, a JSON log and a maintenance switch that is off.
services:
  web:
    image: nginx:1.27-alpine
    ports: ["8080:80"]
    configs: [{ source: site, target: /etc/nginx/conf.d/default.conf }]
    healthcheck:
      test: "wget -qO- --header 'Accept-Language: de' http://127.0.0.1/ | grep -q Hallo"
      interval: 3s
configs:
  site: { file: ./site.conf }
