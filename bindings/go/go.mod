module quorumor

go 1.19
