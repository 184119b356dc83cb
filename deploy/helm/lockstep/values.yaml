# Databases, and agents: one beside each. An odd number tolerates the most failures.
replicas: 3

image:
  repository: lockstep            # built from deploy/container/Dockerfile
  tag: 0.1.0
  pullPolicy: IfNotPresent

# An existing Secret with the keys `authority.pem` and `token`. "": the chart makes one. Argo CD needs this: see docs/ship/kubernetes.md.
adminSecret: ""

# A new PostgreSQL server in each pod.
postgres:
  enabled: true
  image: postgres:17
  storage: 10Gi
  # An existing Secret with "host=127.0.0.1 user=lockstep password=... dbname=shop" under each pod's name. "": the chart makes one.
  dsnSecret: ""

# Databases of your own: postgres.enabled = false, and a Secret with the data source name of each pod's database under the pod's name,
# e.g. RELEASE-0.
database:
  engine: postgres
  dsnSecret: ""

# More settings of the agents, as environment variables, e.g. LOCKSTEP_LOCKS_LOCK_TIMEOUT: 200ms. See docs/reference/settings.md.
settings:
  LOCKSTEP_REHEARSAL_REQUIRED: "true"   # for PostgreSQL 18 and MySQL, see docs/ship/rehearsal.md

storage: 2Gi                      # for each agent's data directory
storageClassName: ""              # "": the cluster's default
resources:                        # of each agent
  requests: {cpu: 100m, memory: 256Mi}
  limits: {memory: 1Gi}
