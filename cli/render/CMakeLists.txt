# `quorumor render`.
quorumor_room(cli/render COLD LINKS quorumor_cli PRIVATE_LINKS Mustache::headers)
