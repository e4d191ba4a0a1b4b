# SPDX-License-Identifier: Apache-2.0
# Three nodes in Kubernetes 1.28 or newer, each a broker and controller with its own volume:
#
#   kubectl apply --filename docker/kubernetes.yaml
#   kubectl rollout status statefulset/cairn
#   kubectl exec cairn-0 -- cairn cluster health
#
# Clients bootstrap from cairn:9092, or from cairn.NAMESPACE:9092 in other namespaces. Set `image` to the image that
# you pushed. Security, external access and safe scaling need the Helm chart; see docs/KUBERNETES.md.
apiVersion: v1
kind: Service
metadata:
  name: cairn
  labels: {app: cairn}
spec:
  # One DNS record per pod, even if it is not ready: controllers must reach each other to become ready.
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {app: cairn}
  ports:
    - {name: clients, port: 9092}
    - {name: controllers, port: 9093}
    - {name: metrics, port: 9404}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: cairn
spec:
  maxUnavailable: 1
  selector: {matchLabels: {app: cairn}}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: cairn
spec:
  serviceName: cairn
  replicas: 3
  # Forming the cluster needs all controllers, so pods started one at a time would never become ready.
  podManagementPolicy: Parallel
  selector: {matchLabels: {app: cairn}}
  template:
    metadata:
      labels: {app: cairn}
    spec:
      # An ordinary stop takes a second or two. Only the preStop hook can need this long.
      terminationGracePeriodSeconds: 3600
      securityContext:
        runAsNonRoot: true
        runAsUser: 1000
        fsGroup: 1000
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm: {topologyKey: kubernetes.io/hostname, labelSelector: {matchLabels: {app: cairn}}}
      containers:
        - name: cairn
          image: cairn
          imagePullPolicy: IfNotPresent
          # A rollout deletes a pod even while one with a lower number is down, so the node waits until the cluster can do
          # without it. Once the Service is deleted, the whole cluster is meant to stop; a failure of DNS does not show that.
          lifecycle:
            preStop:
              exec:
                command:
                  - bash
                  - -c
                  - |
                    exec >/proc/1/fd/2 2>&1
                    resolves() { getent hosts "$1" >/dev/null; }
                    while resolves "$POD_NAME.cairn" || ! resolves kubernetes.default.svc || resolves "$POD_NAME.cairn"; do
                      output=$(cairn --bootstrap localhost:9092,cairn:9092 cluster can-stop "$KAFKA_NODE_ID" \
                        --ignore-unavoidable --wait 25 --allow-if-down 20 2>&1)
                      code=$?
                      echo "$output"
                      [[ $code != 0 && $output != *"there is no node"* ]] || break
                      output=$(cairn cluster --help) && [[ $output != *can-stop* ]] && break  # an older image
                      sleep 1
                    done
          env:
            - name: POD_NAME
              valueFrom: {fieldRef: {fieldPath: metadata.name}}
            - name: NAMESPACE
              valueFrom: {fieldRef: {fieldPath: metadata.namespace}}
            - name: KAFKA_NODE_ID
              valueFrom: {fieldRef: {fieldPath: "metadata.labels['apps.kubernetes.io/pod-index']"}}
            - {name: KAFKA_PROCESS_ROLES, value: "broker,controller"}
            # Pods beyond the third are brokers only.
            - {name: KAFKA_CAIRN_ROLES_FROM_VOTERS_ENABLE, value: "true"}
            - name: KAFKA_CONTROLLER_QUORUM_VOTERS
              value: "0@cairn-0.cairn:9093,1@cairn-1.cairn:9093,2@cairn-2.cairn:9093"
            - {name: KAFKA_LISTENERS, value: "PLAINTEXT://:9092,CONTROLLER://:9093"}
            - {name: KAFKA_ADVERTISED_LISTENERS, value: "PLAINTEXT://$(POD_NAME).cairn.$(NAMESPACE).svc:9092"}
            - {name: KAFKA_DEFAULT_REPLICATION_FACTOR, value: "3"}
            - {name: KAFKA_MIN_INSYNC_REPLICAS, value: "2"}
            # A restarted pod has a new address. DNS may return the old one for 30 s, and a client then waits 30 s for
            # its connection. The pod must not lead before that, so these times equal that of the readiness probe.
            - {name: KAFKA_CAIRN_BALANCER_SETTLE_MS, value: "65000"}
            - {name: KAFKA_LEADER_IMBALANCE_CHECK_INTERVAL_SECONDS, value: "65"}
            - {name: KAFKA_CAIRN_HTTP_LISTENER, value: ":9404"}
            - {name: CAIRN_BOOTSTRAP, value: "localhost:9092"}
          ports:
            - {name: clients, containerPort: 9092}
            - {name: controllers, containerPort: 9093}
            - {name: metrics, containerPort: 9404}
          livenessProbe: {httpGet: {path: /health/live, port: metrics}, periodSeconds: 10, timeoutSeconds: 5, failureThreshold: 6, terminationGracePeriodSeconds: 30}
          # Rollouts and evictions wait until the pod's own replicas are in sync.
          readinessProbe:
            httpGet: {path: "/health/in-sync?min_uptime_seconds=65", port: metrics}
            periodSeconds: 2
            timeoutSeconds: 5
            failureThreshold: 2
          resources:
            requests: {cpu: 250m, memory: 512Mi}
            limits: {memory: 2Gi}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: data, mountPath: /var/lib/cairn}
            - {name: tmp, mountPath: /tmp}
      volumes:
        - {name: tmp, emptyDir: {}}
  volumeClaimTemplates:
    - metadata: {name: data}
      spec:
        accessModes: [ReadWriteOnce]
        resources: {requests: {storage: 20Gi}}
