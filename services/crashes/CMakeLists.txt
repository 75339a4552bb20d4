# Early failure: a process that has ended on a running machine is known from the kernel's refusals.
quorumor_room(services/crashes LINKS quorumor_membership_detect quorumor_membership_streams)
