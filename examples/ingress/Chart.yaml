# SPDX-License-Identifier: Apache-2.0
apiVersion: v2
name: ingress
version: 1.0.0
description: Traefik as the default controller for Ingresses
