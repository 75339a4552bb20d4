# A trial cluster on one machine: four keymasters that are also the voters, and members that join with an invitation.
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
  QUORUMOR_JOIN: keymaster,keymaster-2,keymaster-3,keymaster-4

x-keymaster: &keymaster
  <<: *quorumor
  restart: on-failure:10
  environment: *settings
  depends_on:
    setup: {condition: service_completed_successfully}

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
        for suffix in "" -2 -3 -4; do
          node=/var/lib/quorumor$$suffix/node
          [ -e "$$node/identity" ] || quorumor node init --dir "$$node"
          [ -e "$$node/credential" ] || quorumor authority admit --authority "$$authority" --name "keymaster$$suffix" \
            --role keymaster --role voter --dir "$$node"
        done
        rm -f "$$invitation"
        quorumor authority invite --authority "$$authority" --name '*' --uses 20 --expires 24h \
          --introduce keymaster:7947 --out "$$invitation"
    volumes:
      - keymaster:/var/lib/quorumor
      - keymaster-2:/var/lib/quorumor-2
      - keymaster-3:/var/lib/quorumor-3
      - keymaster-4:/var/lib/quorumor-4
      - authority:/var/lib/quorumor-authority
      - invitation:/var/lib/quorumor-invitation

  keymaster:
    <<: *keymaster
    command: [agent, --bootstrap, --views, --voters]
    ports: ["127.0.0.1:9947:9947"]
    volumes: ["keymaster:/var/lib/quorumor"]
  keymaster-2:
    <<: *keymaster
    volumes: ["keymaster-2:/var/lib/quorumor"]
  keymaster-3:
    <<: *keymaster
    volumes: ["keymaster-3:/var/lib/quorumor"]
  keymaster-4:
    <<: *keymaster
    volumes: ["keymaster-4:/var/lib/quorumor"]

  # Each member keeps its directory in the image's anonymous volume, and is named after its container's host name.
  member:
    <<: *quorumor
    restart: on-failure:10
    deploy: {replicas: 3}
    environment:
      <<: *settings
      QUORUMOR_INVITATION: /var/lib/quorumor-invitation/invitation
    volumes: ["invitation:/var/lib/quorumor-invitation:ro"]
    depends_on:
      keymaster: {condition: service_started}

volumes:
  authority:
  invitation:
  keymaster:
  keymaster-2:
  keymaster-3:
  keymaster-4:
