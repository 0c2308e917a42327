# A web server with a certificate and a configuration that are rotated by name.
services:
  web:
    image: nginx:1.27
    ports: ["443:443"]
    secrets: [{ source: certificate_2, target: tls.pem }]
    configs: [{ source: site_7, target: /etc/nginx/conf.d/site.conf }]
    deploy:
      replicas: 2
      update_config: { order: start-first, failure_action: rollback }
secrets:
  certificate_2: { external: true }
configs:
  site_7: { external: true }
