services:
  db:
    image: postgres:15
    environment: { POSTGRES_PASSWORD: secret }
  web:
    image: nginx:1.28
    ports: ["8080:80"]
    depends_on: [db]
