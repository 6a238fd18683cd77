# A secure cluster of three nodes on one machine; see docs/how-to/run-in-containers.md.
name: cairn

x-node: &node
  image: localhost/cairn:local
  command: ["--join=db1:26357,db2:26357,db3:26357", "--certs-dir=/shared/certs", "--cert-hosts=db"]
  environment:
    POSTGRES_PASSWORD: ${POSTGRES_PASSWORD:?choose a password for the superuser}
  networks:
    default:
      aliases: [db] # This name resolves to all running nodes.
  healthcheck:
    test: [CMD, pg_isready, --username=postgres]
    interval: 5s
  mem_limit: 2g # Otherwise each node would size itself for the whole machine.
  restart: unless-stopped
  stop_grace_period: 90s

services:
  db1:
    <<: *node
    hostname: db1
    ports: ["127.0.0.1:5432:5432", "127.0.0.1:8080:8080"]
    volumes: ["db1:/var/lib/postgresql", "shared:/shared"]
  db2:
    <<: *node
    hostname: db2
    ports: ["127.0.0.1:5433:5432", "127.0.0.1:8081:8080"]
    volumes: ["db2:/var/lib/postgresql", "shared:/shared"]
  db3:
    <<: *node
    hostname: db3
    ports: ["127.0.0.1:5434:5432", "127.0.0.1:8082:8080"]
    volumes: ["db3:/var/lib/postgresql", "shared:/shared"]

volumes:
  db1:
  db2:
  db3:
  shared:
