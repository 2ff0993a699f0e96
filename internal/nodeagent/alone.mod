// The go.mod with which package nodeimage compiles the agent without the rest of slipway. It has the versions of the root module.
module github.com/slipway-project/slipway/internal/nodeagent

go 1.27.0

require (
	github.com/google/nftables v0.3.0
	github.com/klauspost/compress v1.21.1
	github.com/mdlayher/netlink v1.11.2
	github.com/vishvananda/netlink v1.3.1
	go.yaml.in/yaml/v3 v3.0.6
	golang.org/x/sys v0.51.0
)

require (
	github.com/mdlayher/socket v0.6.1 // indirect
	github.com/vishvananda/netns v0.0.5 // indirect
	golang.org/x/net v0.65.0 // indirect
	golang.org/x/sync v0.25.0 // indirect
)
