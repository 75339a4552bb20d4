# There is no public image: build packaging/container/Dockerfile, and push it to your registry.
image: quorumor:latest
imagePullPolicy: IfNotPresent
imagePullSecrets: []

# Settings of all agents, as variables: {preset: wan} becomes QUORUMOR_PRESET=wan.
# A table is a map, such as {tags: {role: web}}. The HTTP port is always 9947.
settings:
  log: json
  reap_after: 1h
# A configuration file for all agents, for handlers: TOML in one string, as from --set-file config=agent.toml.
# Handlers run for what a keymaster sends. To let the members send too, add a rule:
#   [[allow]]
#   on = "user:deploy"
#   from = ["role:keymaster", "name:quorumor-member-*"]
config: ""

# Keymasters are the seeds, and countersign invitations. The authority admits each one.
# With the role voter they also keep the agreed views, whatever happens to the members.
keymasters:
  # auto: four at `helm install`, and unchanged by `helm upgrade`. Four tolerate one voter that fails, lies or is restored.
  replicas: auto
  # The first keymaster starts a new cluster if its volume holds no keys and no pod is ready.
  # Set this to false once the cluster runs.
  bootstrap: true
  # The scheduler prefers different nodes for them. With true, a pod stays pending rather than make the spread uneven.
  requireSpread: false
  storage: 1Gi
  storageClassName: ""

# Members join with an invitation.
members:
  replicas: 3
  # A Secret with the key `invitation`. The members' pods wait until it exists.
  invitationSecret: quorumor-invitation
  # "" for no volume. Each new pod then takes one use of the invitation, which must not have expired.
  storage: 1Gi
  storageClassName: ""

resources:
  requests: {cpu: 20m, memory: 32Mi}
nodeSelector: {}
tolerations: []
affinity: {}
podAnnotations:
  prometheus.io/scrape: "true"
  prometheus.io/port: "9947"
