# SPDX-License-Identifier: Apache-2.0
# Each policy with the mounts and images that it allows and refuses. "ro:" marks read-only mounts.
- name: no restrictions
  data: {}
  allowed: ["/", "/etc", "ro:/var/run/docker.sock", "../relative"]
  allowedImages: ["evil/node:v1", "0123456789ab"]
- name: paths
  data:
    hostPaths: |
      # the cache of the build machines
      /srv/cache

      /srv/maven
    readOnlyHostPaths: "/srv/images\n/usr/share/zoneinfo"
  allowed:
  - /srv/cache
  - ro:/srv/cache
  - ro:/srv/images
  - ro:/srv/images/debian/12
  refused:
  - /
  - /etc
  - /srv
  - /srv/cache/
  - /srv/cache/link
  - ro:/srv/cache/link
  - /srv/cache/../../etc
  - /srv/./cache
  - /srv/images
  - /srv/images/debian
  - ro:/srv/images/../../etc
  - ro:/srv/images/..
  - ro:/srv/images/.
  - ro:/srv/images//debian
  - ro:/srv/images/debian/
  - ro:/srv/images2
  - ro:srv/images
  - "# the cache of the build machines"
  allowedImages: ["evil/node:v1"]
- name: no paths
  data: {hostPaths: ""}
  refused: [/srv/cache, ro:/srv/cache]
- name: all paths read-only
  data: {readOnlyHostPaths: /}
  allowed: [ro:/, ro:/etc/ssl]
  refused: [/, /etc/ssl, ro:/etc/../etc]
- name: images
  data:
    images: |
      kindest/node
      registry.example.com/nodes/*
      registry.example.com:5000/one:v1.37.3
      ghcr.io/team/pinned@sha256:aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa
      haproxy:2.8
      index.docker.io/library/debian
  allowed: [/etc]
  allowedImages:
  - slipway/node:v1.37.3
  - docker.io/slipway/haproxy:latest
  - index.docker.io/slipway/node:v1.37.3
  - kindest/node
  - kindest/node:v1.37.3
  - docker.io/kindest/node:v1.37.3@sha256:bbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbb
  - index.docker.io/kindest/node:v1
  - registry.example.com/nodes/debian:12
  - registry.example.com/nodes/deep/er/debian
  - registry.example.com:5000/one:v1.37.3
  - ghcr.io/team/pinned@sha256:aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa
  - ghcr.io/team/pinned:any@sha256:aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa
  - docker.io/library/haproxy:2.8
  - debian:12
  refusedImages:
  - kindest/nodes
  - kindest/node2:v1
  - registry.example.com/slipway/node:v1
  - evil.example.com/kindest/node
  - registry.example.com/nodes
  - registry.example.com/nodesevil/debian
  - registry.example.com:5000/one
  - registry.example.com:5000/one:v1.37.4
  - registry.example.com:5000/one:v1.37.3@sha256:bbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbb
  - ghcr.io/team/pinned
  - ghcr.io/team/pinned:v1
  - ghcr.io/team/pinned@sha256:bbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbb
  - haproxy
  - haproxy:2.9
- name: image IDs
  data: {images: "docker.io/*"}
  allowedImages: [kindest/node:v1, "cafe:1"]
  refusedImages: [cafe, "sha256:cafe", ghcr.io/a/b, "sha256:0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef"]
- name: a whole registry
  data: {images: "localhost:5000/*"}
  allowedImages: ["localhost:5000/node:v1"]
  refusedImages: ["localhost:5001/node:v1", "localhost/node", debian]
- name: only local images
  data: {images: ""}
  allowedImages: [slipway/node:v1.37.3]
  refusedImages: [debian]
