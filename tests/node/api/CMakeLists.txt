# With the commands' side of it, which reads what the API answers.
quorumor_test(node_api LINKS quorumor_cli)
