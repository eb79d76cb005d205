# What the example adds to docker-compose.yml.

x-node: &node
  environment:
    HOLDFAST_USER: root # As on a real machine, Holdfast starts the server as the user postgres.
  tmpfs: [/run/postgresql]

services:
  n1: {<<: *node, volumes: ["n1-database:/var/lib/postgresql"]}
  n2: {<<: *node, volumes: ["n2-database:/var/lib/postgresql"]}
  n3: {<<: *node, volumes: ["n3-database:/var/lib/postgresql"]}
  client:
    image: ${HOLDFAST_IMAGE}
    container_name: ${HOLDFAST_PREFIX}-client
    command: [sleep, infinity]
    healthcheck: {disable: true}
    networks: [cluster]
    environment:
      PGUSER: app
      PGPASSWORD: example
      PGDATABASE: postgres
      PGCONNECT_TIMEOUT: "2"
      PGTARGETSESSIONATTRS: read-write

volumes:
  n1-database:
  n2-database:
  n3-database:
