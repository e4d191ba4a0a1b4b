# SPDX-License-Identifier: Apache-2.0
# `docker compose up --build --wait` starts the three nodes of docker/compose.yaml as the project cairn.
# That file names no project, so that installations made with it keep their containers and volumes.
name: cairn
include:
  - docker/compose.yaml
