# The hosts, their names, and how many may be unavailable at a time. See docs/install.md, "On Kubernetes".
apiVersion: v1
kind: Service
metadata:
  name: hotspare-host
  labels: { app.kubernetes.io/name: hotspare, app.kubernetes.io/component: host }
spec:
  clusterIP: None
  # Nodes reach one another by these names even while a probe fails.
  publishNotReadyAddresses: true
  selector: { app.kubernetes.io/name: hotspare, app.kubernetes.io/component: host }
  ports:
    - { name: app, port: 7100, targetPort: app }
    - { name: control, port: 7101, targetPort: control }
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: hotspare-host
  labels: { app.kubernetes.io/name: hotspare, app.kubernetes.io/component: host }
spec:
  maxUnavailable: 1
  selector:
    matchLabels: { app.kubernetes.io/name: hotspare, app.kubernetes.io/component: host }
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: hotspare-host
  labels: { app.kubernetes.io/name: hotspare, app.kubernetes.io/component: host }
spec:
  serviceName: hotspare-host
  # The same number as in hotspare.yaml.
  replicas: 3
  podManagementPolicy: Parallel
  selector:
    matchLabels: { app.kubernetes.io/name: hotspare, app.kubernetes.io/component: host }
  template:
    metadata:
      labels: { app.kubernetes.io/name: hotspare, app.kubernetes.io/component: host }
    spec:
      automountServiceAccountToken: false
      # Longer than an orderly stop takes.
      terminationGracePeriodSeconds: 150
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels: { app.kubernetes.io/name: hotspare, app.kubernetes.io/component: host }
      securityContext:
        runAsNonRoot: true
        runAsUser: 10001
        runAsGroup: 10001
        fsGroup: 10001
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: { type: RuntimeDefault }
      containers:
        - name: host
          image: hotspare:0.3.0
          args: [host, --id, $(POD_NAME)]
          env:
            - name: POD_NAME
              valueFrom: { fieldRef: { fieldPath: metadata.name } }
            - name: NAMESPACE
              valueFrom: { fieldRef: { fieldPath: metadata.namespace } }
            - name: HOTSPARE_SECRET
              valueFrom: { secretKeyRef: { name: hotspare, key: secret } }
            - name: HOTSPARE_TOKEN_SHA256
              valueFrom: { secretKeyRef: { name: hotspare, key: token-sha256 } }
            # The pod waits until you have created it from the output of the job hotspare-init.
            - name: HOTSPARE_VAULT_ID
              valueFrom: { configMapKeyRef: { name: hotspare-vault-id, key: id } }
          ports:
            - { name: app, containerPort: 7100 }
            - { name: control, containerPort: 7101 }
          # A host may restore a large state before it answers.
          startupProbe:
            httpGet: { path: /live, port: control }
            periodSeconds: 5
            timeoutSeconds: 5
            failureThreshold: 720
          # Longer than health.hang, after which the proxies act.
          livenessProbe:
            httpGet: { path: /live, port: control }
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 3
          # A host is ready if it serves or follows. An update waits for it before it continues with the next pod.
          readinessProbe:
            httpGet: { path: /ready, port: control }
            periodSeconds: 5
            timeoutSeconds: 5
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          resources:
            requests: { cpu: 250m, memory: 512Mi }
          volumeMounts:
            - { name: config, mountPath: /etc/hotspare, readOnly: true }
            - { name: tmp, mountPath: /tmp }
            - { name: vault, mountPath: /mnt/hotspare }
            - { name: data, mountPath: /var/lib/hotspare }
      volumes:
        - name: config
          configMap: { name: hotspare }
        - name: tmp
          emptyDir: {}
        - name: vault
          persistentVolumeClaim: { claimName: hotspare-vault }
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources: { requests: { storage: 20Gi } }
