# Three PostgreSQL shards with an agent each, Prometheus and Grafana: docker compose up --detach
# Passwords and the join token are made at the first start. They are in volumes that only the containers that need them mount.
name: lockstep

x-database: &database
  image: postgres:17
  restart: unless-stopped
  depends_on:
    passwords:
      condition: service_completed_successfully
  environment:
    POSTGRES_DB: shop
    # Nobody knows the superuser's password: docker compose exec db-1 psql --username postgres shop
    POSTGRES_PASSWORD_FILE: /proc/sys/kernel/random/uuid
  healthcheck:
    test: [CMD, pg_isready, --host=127.0.0.1, --dbname=shop]
    interval: 2s
    start_period: 1m

x-agent: &agent
  image: lockstep
  pull_policy: never
  restart: unless-stopped
  read_only: true
  # For the server of a rehearsal.
  tmpfs: [/tmp]
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]

x-agent-environment: &agent-environment
  LOCKSTEP_DATABASE_ENGINE: postgres
  LOCKSTEP_DATABASE_DSN_FILE: /run/lockstep/dsn
  LOCKSTEP_REHEARSAL_REQUIRED: "true"

x-joining-environment: &joining-environment
  <<: *agent-environment
  LOCKSTEP_CLUSTER_JOIN: agent-1:7401,agent-2:7401,agent-3:7401
  LOCKSTEP_CLUSTER_JOIN_TOKEN_FILE: /run/join/token
  # An agent whose volume was lost takes its node's place again.
  LOCKSTEP_CLUSTER_REPLACE: "true"

services:
  passwords:
    image: postgres:17
    network_mode: none
    entrypoint: [sh, /passwords.sh]
    volumes:
      - ./passwords.sh:/passwords.sh:ro
      - password-1:/passwords/db-1
      - password-2:/passwords/db-2
      - password-3:/passwords/db-3

  db-1:
    <<: *database
    volumes:
      - db-1:/var/lib/postgresql/data
      - password-1:/run/lockstep:ro
      - &grants ../helm/lockstep/files/grants.sql:/docker-entrypoint-initdb.d/grants.sql:ro
  db-2:
    <<: *database
    volumes:
      - db-2:/var/lib/postgresql/data
      - password-2:/run/lockstep:ro
      - *grants
  db-3:
    <<: *database
    volumes:
      - db-3:/var/lib/postgresql/data
      - password-3:/run/lockstep:ro
      - *grants

  agent-1:
    <<: *agent
    pull_policy: build
    build:
      context: ../..
      dockerfile: deploy/container/Dockerfile
    depends_on:
      db-1:
        condition: service_healthy
    environment:
      <<: *agent-environment
      LOCKSTEP_NAME: shard-1
      LOCKSTEP_ADVERTISE_CLIENT: agent-1:7400
      LOCKSTEP_ADVERTISE_PEER: agent-1:7401
      LOCKSTEP_CLUSTER_BOOTSTRAP: "true"
    volumes:
      - agent-1:/var/lib/lockstep
      - password-1:/run/lockstep:ro
      - ./migrations:/migrations:ro

  # Asks the first agent for a join token, as its administrator, at each `up`.
  join-token:
    image: lockstep
    pull_policy: never
    user: root
    depends_on:
      agent-1:
        condition: service_healthy
    entrypoint: [sh, -c, "lockstep cluster join-token --endpoint agent-1:7400 --token-file /agent-1/admin-token > /run/join/token"]
    volumes:
      - agent-1:/agent-1:ro
      - join:/run/join

  agent-2:
    <<: *agent
    depends_on:
      join-token:
        condition: service_completed_successfully
      db-2:
        condition: service_healthy
    environment:
      <<: *joining-environment
      LOCKSTEP_NAME: shard-2
      LOCKSTEP_ADVERTISE_CLIENT: agent-2:7400
      LOCKSTEP_ADVERTISE_PEER: agent-2:7401
    volumes:
      - agent-2:/var/lib/lockstep
      - password-2:/run/lockstep:ro
      - join:/run/join:ro
  agent-3:
    <<: *agent
    depends_on:
      join-token:
        condition: service_completed_successfully
      db-3:
        condition: service_healthy
    environment:
      <<: *joining-environment
      LOCKSTEP_NAME: shard-3
      LOCKSTEP_ADVERTISE_CLIENT: agent-3:7400
      LOCKSTEP_ADVERTISE_PEER: agent-3:7401
    volumes:
      - agent-3:/var/lib/lockstep
      - password-3:/run/lockstep:ro
      - join:/run/join:ro

  prometheus:
    image: prom/prometheus:v3.5.0
    restart: unless-stopped
    ports: ["127.0.0.1:9090:9090"]
    volumes:
      - ../prometheus:/etc/prometheus:ro
      - prometheus:/prometheus

  grafana:
    image: grafana/grafana:12.1.1
    restart: unless-stopped
    ports: ["127.0.0.1:3000:3000"]
    environment:
      # Everybody on this machine may look; there is no login, so no password.
      GF_AUTH_ANONYMOUS_ENABLED: "true"
      GF_AUTH_DISABLE_LOGIN_FORM: "true"
      GF_SECURITY_DISABLE_INITIAL_ADMIN_CREATION: "true"
      GF_DASHBOARDS_DEFAULT_HOME_DASHBOARD_PATH: /dashboards/lockstep.json
    volumes:
      - ./grafana:/etc/grafana/provisioning:ro
      - ../grafana:/dashboards:ro

volumes:
  db-1:
  db-2:
  db-3:
  password-1:
  password-2:
  password-3:
  agent-1:
  agent-2:
  agent-3:
  join:
  prometheus:
