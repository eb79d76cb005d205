# Three nodes in Kubernetes, as an example: docs/reference/test-clusters.md.
#
#   kubectl create secret generic holdfast --from-literal=secret=$(openssl rand -hex 32)
#   kubectl apply -f packaging/kubernetes/holdfast.yaml
#   kubectl exec holdfast-0 -- holdfast cluster status
#
# Services of the cluster run inside these pods: put an image that has their programs in
# place of this one.
apiVersion: v1
kind: Service
metadata:
  name: holdfast
  labels: {app.kubernetes.io/name: holdfast}
spec:
  clusterIP: None # Each pod has a name of its own: holdfast-0.holdfast.
  publishNotReadyAddresses: true # A node is ready once it has found the others.
  selector: {app.kubernetes.io/name: holdfast}
  ports: [{name: api, port: 7400}]
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: holdfast
  labels: {app.kubernetes.io/name: holdfast}
spec:
  serviceName: holdfast
  replicas: 3
  podManagementPolicy: Parallel # The first is not ready before there is a majority.
  selector: {matchLabels: {app.kubernetes.io/name: holdfast}}
  template:
    metadata: {labels: {app.kubernetes.io/name: holdfast}}
    spec:
      # An orderly stop hands the groups over first, and waits for their services.
      terminationGracePeriodSeconds: 100
      securityContext:
        runAsNonRoot: true
        runAsUser: 7400
        runAsGroup: 7400
        fsGroup: 7400
        seccompProfile: {type: RuntimeDefault}
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector: {matchLabels: {app.kubernetes.io/name: holdfast}}
      containers:
        - name: holdfast
          image: holdfast:latest
          imagePullPolicy: IfNotPresent
          env:
            - name: HOLDFAST_PEERS
              value: >-
                holdfast-0=holdfast-0.holdfast:7400
                holdfast-1=holdfast-1.holdfast:7400
                holdfast-2=holdfast-2.holdfast:7400
            - {name: HOLDFAST_SECRET_FILE, value: /run/founders/secret}
          ports: [{name: api, containerPort: 7400}]
          # There is no liveness probe: a restart cures neither a lost network nor a lost
          # majority, and would end services that are in good hands.
          readinessProbe:
            exec: {command: [holdfast, --timeout, "4", cluster, get]}
            periodSeconds: 10
            timeoutSeconds: 5
          resources: {requests: {cpu: 100m, memory: 128Mi}}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: data, mountPath: /var/lib/holdfast}
            - {name: run, mountPath: /run/holdfast}
            - {name: tmp, mountPath: /tmp}
            - {name: founders, mountPath: /run/founders, readOnly: true}
      volumes:
        - {name: founders, secret: {secretName: holdfast, defaultMode: 0440}}
        - {name: run, emptyDir: {medium: Memory}}
        - {name: tmp, emptyDir: {}}
  volumeClaimTemplates:
    - metadata: {name: data}
      spec:
        accessModes: [ReadWriteOnce]
        resources: {requests: {storage: 2Gi}}
---
# While machines are emptied for maintenance, a majority stays.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: holdfast}
spec:
  maxUnavailable: 1
  selector: {matchLabels: {app.kubernetes.io/name: holdfast}}
---
# The port takes only nodes and users who have logged in; other pods need not even reach it.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {name: holdfast}
spec:
  podSelector: {matchLabels: {app.kubernetes.io/name: holdfast}}
  policyTypes: [Ingress]
  ingress:
    - from:
        - podSelector: {matchLabels: {app.kubernetes.io/name: holdfast}}
        - podSelector: {matchLabels: {holdfast-client: "true"}}
      ports: [{port: 7400}, {port: 7400, protocol: UDP}]
