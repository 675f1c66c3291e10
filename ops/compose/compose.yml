# SPDX-License-Identifier: Apache-2.0
# Four validators on one machine, for trials: docs/guides/kubernetes.md.
name: creto
x-creto: &creto
  image: localhost/creto
  read_only: true
  cap_drop: [ALL]
  security_opt: ['no-new-privileges:true']
x-node: &node
  <<: *creto
  restart: on-failure # without a limit, because a disk may be mounted late
  stop_grace_period: 2m
  environment: {CRETO_NODE_GENESIS: /etc/creto/genesis.json, CRETO_API_LISTEN: '0.0.0.0:7080'}

services:
  node0:
    <<: *node
    ports: ['127.0.0.1:7080:7080']
    volumes: ['node0:/var/lib/creto', 'genesis:/etc/creto:ro']
  node1:
    <<: *node
    ports: ['127.0.0.1:7081:7080']
    volumes: ['node1:/var/lib/creto', 'genesis:/etc/creto:ro']
  node2:
    <<: *node
    ports: ['127.0.0.1:7082:7080']
    volumes: ['node2:/var/lib/creto', 'genesis:/etc/creto:ro']
  node3:
    <<: *node
    ports: ['127.0.0.1:7083:7080']
    volumes: ['node3:/var/lib/creto', 'genesis:/etc/creto:ro']
  prometheus:
    image: docker.io/prom/prometheus:v3.5.0
    ports: ['127.0.0.1:9090:9090']
    volumes:
      - ./prometheus.yml:/etc/prometheus/prometheus.yml:ro
      - ../prometheus/alerts.yml:/etc/prometheus/alerts.yml:ro
  grafana:
    image: docker.io/grafana/grafana:12.1.0
    ports: ['127.0.0.1:3000:3000']
    volumes:
      - ./datasource.yml:/etc/grafana/provisioning/datasources/creto.yml:ro
      - ./dashboards.yml:/etc/grafana/provisioning/dashboards/creto.yml:ro
      - ../grafana:/etc/grafana/dashboards:ro

  # These run once, by `docker compose run --rm genesis`.
  init0:
    <<: *creto
    profiles: [setup]
    command: init --name node0 --address node0:7000 --stake 100
    volumes: ['node0:/var/lib/creto']
  init1:
    <<: *creto
    profiles: [setup]
    command: init --name node1 --address node1:7000 --stake 100
    volumes: ['node1:/var/lib/creto']
  init2:
    <<: *creto
    profiles: [setup]
    command: init --name node2 --address node2:7000 --stake 100
    volumes: ['node2:/var/lib/creto']
  init3:
    <<: *creto
    profiles: [setup]
    command: init --name node3 --address node3:7000 --stake 100
    volumes: ['node3:/var/lib/creto']
  genesis:
    <<: *creto
    profiles: [setup]
    depends_on: {init0: &done {condition: service_completed_successfully}, init1: *done, init2: *done, init3: *done}
    command: >-
      genesis new genesis.json --chain trial --profile lan
      --validator /0/validator.json --validator /1/validator.json
      --validator /2/validator.json --validator /3/validator.json
    volumes: ['genesis:/var/lib/creto', 'node0:/0:ro', 'node1:/1:ro', 'node2:/2:ro', 'node3:/3:ro']

volumes: {genesis: {}, node0: {}, node1: {}, node2: {}, node3: {}}
