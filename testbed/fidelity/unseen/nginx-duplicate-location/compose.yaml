# Mistake: two blocks for the same location.
services:
  web:
    image: nginx:1.27-alpine
    ports: ["8080:80"]
    configs: [{ source: site, target: /etc/nginx/conf.d/default.conf }]
configs:
  site: { file: ./site.conf }
