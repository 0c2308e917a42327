# Mistake: the variable is called remote_addr.
services:
  proxy:
    image: nginx:1.27-alpine
    ports: ["8080:80"]
    configs: [{ source: site, target: /etc/nginx/conf.d/default.conf }]
  app:
    image: nginx:1.27-alpine
configs:
  site: { file: ./site.conf }
