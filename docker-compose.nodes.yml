# More nodes for docker-compose.yml, which join the cluster by themselves, a new one or
# one that runs: n4 and n5. docker-compose.nodes-7.yml has two more. docs/reference/test-clusters.md.
#
#   HOLDFAST_NODES=5 scripts/compose up --detach
#
# Each is as the witness is, which has no ports of its own, but for what stands here.

x-environment: &environment
  HOLDFAST_JOIN: n1:7400 n2:7400 n3:7400

# There must be a cluster to join.
x-formed: &formed
  n1: {condition: service_healthy}

services:
  n4:
    extends: {file: docker-compose.yml, service: witness}
    container_name: ${HOLDFAST_PREFIX:-holdfast}-n4
    hostname: n4
    depends_on: *formed
    environment:
      <<: *environment
      HOLDFAST_NODE: n4
      HOLDFAST_CLIENT_ADDRESS: ${HOLDFAST_PUBLISH:-127.0.0.1}:${HOLDFAST_PORT_N4:-7404}
      HOLDFAST_WEB_ADDRESS: ${HOLDFAST_WEB_PUBLISH:-127.0.0.1}:${HOLDFAST_WEB_PORT_N4:-8404}
    ports:
      - "${HOLDFAST_PUBLISH:-127.0.0.1}:${HOLDFAST_PORT_N4:-7404}:7400"
      - "${HOLDFAST_WEB_PUBLISH:-127.0.0.1}:${HOLDFAST_WEB_PORT_N4:-8404}:7443"
    volumes: ["n4:/var/lib/holdfast"]
  n5:
    extends: {file: docker-compose.yml, service: witness}
    container_name: ${HOLDFAST_PREFIX:-holdfast}-n5
    hostname: n5
    depends_on: *formed
    environment:
      <<: *environment
      HOLDFAST_NODE: n5
      HOLDFAST_CLIENT_ADDRESS: ${HOLDFAST_PUBLISH:-127.0.0.1}:${HOLDFAST_PORT_N5:-7405}
      HOLDFAST_WEB_ADDRESS: ${HOLDFAST_WEB_PUBLISH:-127.0.0.1}:${HOLDFAST_WEB_PORT_N5:-8405}
    ports:
      - "${HOLDFAST_PUBLISH:-127.0.0.1}:${HOLDFAST_PORT_N5:-7405}:7400"
      - "${HOLDFAST_WEB_PUBLISH:-127.0.0.1}:${HOLDFAST_WEB_PORT_N5:-8405}:7443"
    volumes: ["n5:/var/lib/holdfast"]
volumes:
  n4: {name: "${HOLDFAST_PREFIX:-holdfast}-n4"}
  n5: {name: "${HOLDFAST_PREFIX:-holdfast}-n5"}
