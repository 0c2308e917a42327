# As it stands in many tutorials.
version: "3.3"
services:
  wordpress:
    image: wordpress:6
    ports: ["8080:80"]
    environment: { WORDPRESS_DB_HOST: db }
  db:
    image: mysql:8
    environment: { MYSQL_ROOT_PASSWORD: example }
