# What the example adds to docker-compose.yml. Paths are relative to the top of the source tree.

x-node: &node
  volumes:
    - ./docs/examples/web/server.py:/opt/server.py:ro
    - shared:/srv/shared # Stands in for shared storage.

services:
  n1: *node
  n2: *node
  n3: *node
  client:
    image: ${HOLDFAST_IMAGE:-holdfast:latest}
    container_name: ${HOLDFAST_PREFIX}-client
    command: [sleep, infinity]
    healthcheck: {disable: true}
    networks: [cluster]

volumes:
  shared:
