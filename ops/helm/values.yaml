# SPDX-License-Identifier: Apache-2.0
# docs/guides/kubernetes.md has the steps.
image: localhost/creto:latest
catImage: docker.io/library/busybox:1.37 # prints validator.json, copies from genesisVolume, and is the image of `shell`
imagePullSecrets: [] # such as {name: registry}

# With a name, the release is the one node of an organisation. Without, it is a whole network for a trial.
member:
  name: ''
  address: '' # HOST:PORT that the other validators dial
  url: '' # https://HOST:PORT for clients; it turns on TLS and API tokens
  owner: '' # with url: --set-file member.owner=owner.json
  authority: '' # with url and tls.secret: --set-file member.authority=ca.crt, unless the CA is a public one
  stake: 100
  standby: false # true: the pod is ready without votes, as a standby or an observer
validators: 4 # of a trial

init: false # true: only make the keys
network: '' # --set-file network=network.json; the member joins this network
fingerprint: '' # of that file, as the other members have confirmed it
genesis: '' # in place of `network`: --set-file genesis=genesis.json
genesisVolume: # in place of `genesis`, for one of any size
  id: '' # what `creto genesis id` prints; no node starts with another genesis
  source: {} # a volume that has genesis.json; default: its parts in the ConfigMaps RELEASE-genesis-a, -b, ...
config: {} # such as log.level: debug
files: {} # name: text; they appear in /etc/creto, beside genesis.json

# The Service by which the other validators reach a member, over UDP.
p2p: {type: LoadBalancer, annotations: {}, spec: {}}
# With a type, a Service for a member's clients. It needs member.url, or tls and tokens. http3 adds UDP.
api: {type: '', http3: false, annotations: {}, spec: {}}
tls: {secret: ''} # has tls.crt and tls.key; default with member.url: the node issues its own
tokens: {secret: ''} # has tokens, the file of `creto token new`; default with member.url: the node's file

signer: {enabled: false, user: 10002, storage: 1Gi, resources: {requests: {cpu: 100m, memory: 64Mi}}}

gateway:
  nodes: [] # their URLs; none: no gateway
  secret: '' # has callers, and the files that args name
  args: [] # such as [--agree, --token-file, tokens, --ca-file, ca.crt]
  signs: false # true: it signs with client.key of the secret, and has a volume for its journal
  storage: 8Gi
  resources: {requests: {cpu: 100m, memory: 256Mi}}

backup:
  claim: '' # a PersistentVolumeClaim of yours; it is /backup in backups, tasks and the shell
  schedule: '' # such as '17 3 * * *'
  resources: {requests: {cpu: 100m, memory: 256Mi}}

# For the Prometheus Operator.
monitoring:
  enabled: false # true: a ServiceMonitor
  labels: {} # by which your Prometheus selects monitors and rules
  tokenSecret: '' # has token, with the right read
  tlsConfig: {} # as in a ServiceMonitor
  rules: '' # --set-file monitoring.rules=ops/prometheus/alerts.yml

# Each of these two stops all nodes of the release.
task: [] # one creto command on the volumes of a node, such as [repair, --apply]
shell: false # true: a pod with a shell on those volumes
taskNode: 0 # which node of a trial

# Choose them before the keys are made. auto: the cluster assigns the id.
user: 10001
group: 10001

seLinuxLevel: '' # such as 's0:c123,c456'; backups need it where SELinux gives each pod a level of its own

startupSeconds: 86400 # how long a start may take to open its port
stopWaitSeconds: 120 # how long a pod that is to end waits until the chain can go on without it
storageClass: ''
storage: {keys: 1Gi, data: 64Gi} # a member can raise them later; in a trial they must stay
resources: {requests: {cpu: '1', memory: 1Gi}} # pages get a quarter of the memory limit, or else of the request
nodeSelector: {}
tolerations: []
