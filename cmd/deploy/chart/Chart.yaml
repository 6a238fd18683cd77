apiVersion: v2
name: cairn
description: A cluster of Cairn, a distributed SQL database that is compatible with PostgreSQL
version: 0.1.0
kubeVersion: ">=1.27.0-0"
