# Mistake: the page is mounted outside the root, so try_files redirects for ever.
services:
  web:
    image: nginx:1.27-alpine
    ports: ["8080:80"]
    configs:
      - { source: site, target: /etc/nginx/conf.d/default.conf }
      - { source: page, target: /var/www/index.html }
    healthcheck:
      test: wget -q --spider http://127.0.0.1/
      interval: 3s
      retries: 3
configs:
  site: { file: ./site.conf }
  page: { file: ./index.html }
