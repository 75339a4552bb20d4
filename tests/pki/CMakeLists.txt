quorumor_test(pki LINKS quorumor_pki quorumor_node_io_store LABELS slow)
