# Beside docker-compose.nodes.yml: n6 and n7. A file of their own, since compose makes the volumes
# of all that it reads.

x-environment: &environment
  HOLDFAST_JOIN: n1:7400 n2:7400 n3:7400

# There must be a cluster to join.
x-formed: &formed
  n1: {condition: service_healthy}

services:
  n6:
    extends: {file: docker-compose.yml, service: witness}
    container_name: ${HOLDFAST_PREFIX:-holdfast}-n6
    hostname: n6
    depends_on: *formed
    environment:
      <<: *environment
      HOLDFAST_NODE: n6
      HOLDFAST_CLIENT_ADDRESS: ${HOLDFAST_PUBLISH:-127.0.0.1}:${HOLDFAST_PORT_N6:-7406}
      HOLDFAST_WEB_ADDRESS: ${HOLDFAST_WEB_PUBLISH:-127.0.0.1}:${HOLDFAST_WEB_PORT_N6:-8406}
    ports:
      - "${HOLDFAST_PUBLISH:-127.0.0.1}:${HOLDFAST_PORT_N6:-7406}:7400"
      - "${HOLDFAST_WEB_PUBLISH:-127.0.0.1}:${HOLDFAST_WEB_PORT_N6:-8406}:7443"
    volumes: ["n6:/var/lib/holdfast"]
  n7:
    extends: {file: docker-compose.yml, service: witness}
    container_name: ${HOLDFAST_PREFIX:-holdfast}-n7
    hostname: n7
    depends_on: *formed
    environment:
      <<: *environment
      HOLDFAST_NODE: n7
      HOLDFAST_CLIENT_ADDRESS: ${HOLDFAST_PUBLISH:-127.0.0.1}:${HOLDFAST_PORT_N7:-7407}
      HOLDFAST_WEB_ADDRESS: ${HOLDFAST_WEB_PUBLISH:-127.0.0.1}:${HOLDFAST_WEB_PORT_N7:-8407}
    ports:
      - "${HOLDFAST_PUBLISH:-127.0.0.1}:${HOLDFAST_PORT_N7:-7407}:7400"
      - "${HOLDFAST_WEB_PUBLISH:-127.0.0.1}:${HOLDFAST_WEB_PORT_N7:-8407}:7443"
    volumes: ["n7:/var/lib/holdfast"]

volumes:
  n6: {name: "${HOLDFAST_PREFIX:-holdfast}-n6"}
  n7: {name: "${HOLDFAST_PREFIX:-holdfast}-n7"}
