# SPDX-License-Identifier: Apache-2.0
apiVersion: v2
name: cairn
description: A message broker that is compatible with Apache Kafka
type: application
version: 0.5.0
appVersion: 0.5.0
kubeVersion: ">=1.28.0-0"
keywords: [kafka, streaming]
annotations: {licenses: Apache-2.0}
