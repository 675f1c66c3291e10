# SPDX-License-Identifier: Apache-2.0
# The node of one organisation: docs/guides/kubernetes.md.
name: creto-member
services:
  creto:
    image: localhost/creto
    read_only: true
    cap_drop: [ALL]
    security_opt: ['no-new-privileges:true']
    restart: unless-stopped
    stop_grace_period: 2m
    ports: ['7000:7000/udp', '7443:7443', '7443:7443/udp']
    volumes: ['node:/var/lib/creto', './public:/public:ro']

volumes: {node: {}}
