module balancer

go 1.19

require quorumor v0.0.0

replace quorumor => ../../bindings/go
