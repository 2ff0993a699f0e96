apiVersion: v2
name: sample
version: 1.0.0
description: The application of the soak. web writes rows to db, and edge has a hostPort on each node.
