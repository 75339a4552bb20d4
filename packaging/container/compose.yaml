# A trial cluster on one machine: a keymaster, and members that join with an invitation.
#
#   docker compose -f packaging/container/compose.yaml up --build --detach
#   docker compose -f packaging/container/compose.yaml exec keymaster quorumor members
#
# The authority's key stays in a volume here. For production, keep it offline and bring only the invitation.
name: quorumor

x-quorumor: &quorumor
  image: quorumor
  pull_policy: never
  read_only: true
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]
  stop_grace_period: 20s

x-settings: &settings
  QUORUMOR_HTTP: ":9947"
  # Sets the default protection as the minimum, so that a keymaster cannot lower it (docs/guide/protection.md).
  QUORUMOR_MINIMUM_DEFENSE: "true"

services:
  # Runs at each `up`: creates what is missing, and writes a new invitation.
  setup:
    <<: *quorumor
    build: {context: ../.., dockerfile: packaging/container/Dockerfile}
    network_mode: none
    healthcheck: {disable: true}
    entrypoint: [sh, -ec]
    command:
      - |
        authority=/var/lib/quorumor-authority/authority
        invitation=/var/lib/quorumor-invitation/invitation
        [ -e "$$authority" ] || quorumor authority init --label compose --out "$$authority"
        [ -e "$$QUORUMOR_DIR/identity" ] || quorumor node init --dir "$$QUORUMOR_DIR"
        [ -e "$$QUORUMOR_DIR/credential" ] ||
          quorumor authority admit --authority "$$authority" --name keymaster --role keymaster --dir "$$QUORUMOR_DIR"
        rm -f "$$invitation"
        quorumor authority invite --authority "$$authority" --name '*' --uses 20 --expires 24h \
          --introduce keymaster:7947 --out "$$invitation"
    volumes:
      - keymaster:/var/lib/quorumor
      - authority:/var/lib/quorumor-authority
      - invitation:/var/lib/quorumor-invitation

  keymaster:
    <<: *quorumor
    command: [agent, --bootstrap]
    restart: on-failure:10
    environment:
      <<: *settings
    ports: ["127.0.0.1:9947:9947"]
    volumes: ["keymaster:/var/lib/quorumor"]
    depends_on:
      setup: {condition: service_completed_successfully}

  # Each member keeps its directory in the image's anonymous volume, and is named after its container's host name.
  member:
    <<: *quorumor
    restart: on-failure:10
    deploy: {replicas: 3}
    environment:
      <<: *settings
      QUORUMOR_INVITATION: /var/lib/quorumor-invitation/invitation
      QUORUMOR_JOIN: keymaster
    volumes: ["invitation:/var/lib/quorumor-invitation:ro"]
    depends_on:
      keymaster: {condition: service_started}

volumes:
  authority:
  invitation:
  keymaster:
