# SPDX-License-Identifier: Apache-2.0
image: localhost/creto:latest
catImage: docker.io/library/busybox:1.37 # prints validator.json
validators: 4
init: false # true: only make the keys
genesis: '' # --set-file genesis=genesis.json
config: {} # such as log.level: debug
storageClass: ''
storage: {keys: 1Gi, data: 64Gi}
resources: {requests: {cpu: '1', memory: 1Gi}}
