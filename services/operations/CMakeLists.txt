# What a service offers to applications: typed operations, their routes, and notices.
quorumor_room(services/operations COLD LINKS quorumor_membership_parts quorumor_json)
