module github.com/slipway-project/slipway/test/upstream/kindnode

go 1.27.0

require sigs.k8s.io/kind v0.33.0
