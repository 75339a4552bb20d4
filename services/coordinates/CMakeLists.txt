# Network coordinates: estimates of the round trip between any two members.
quorumor_room(services/coordinates LINKS quorumor_membership_detect quorumor_services_operations)
# Coordinates are sent, so a simulated trace must not depend on whether the processor fuses multiply and add.
target_compile_options(quorumor_services_coordinates PRIVATE -ffp-contract=off)
