{{- range $role, $group := dict "keymaster" .Values.keymasters "member" .Values.members }}
{{- $name := printf "%s-%s" (include "quorumor.name" $) $role }}
{{- $isKeymaster := eq $role "keymaster" }}
{{- $replicas := $isKeymaster | ternary (include "quorumor.keymasters" $) $group.replicas }}
{{- if and $isKeymaster (not $group.storage) }}
{{- fail "keymasters.storage is empty; a keymaster needs a volume for its identity and the cluster's keys" }}
{{- end }}
{{- $variables := dict "QUORUMOR_HTTP" ":9947" }}
{{- if not $isKeymaster }}
{{- $_ := set $variables "QUORUMOR_INVITATION" "/run/secrets/quorumor/invitation" }}
{{- end }}
{{- /* The only keymaster is its own only seed: it would wait for itself. The members find it. */}}
{{- if not (and $isKeymaster (eq (int $replicas) 1)) }}
{{- $_ := set $variables "QUORUMOR_JOIN" (include "quorumor.seeds" $) }}
{{- end }}
{{- include "quorumor.addSettings" (dict "variables" $variables "prefix" "QUORUMOR" "settings" $.Values.settings) }}
{{- if not (hasSuffix ":9947" $variables.QUORUMOR_HTTP) }}
{{- fail "the probes and Services use port 9947; remove settings.http" }}
{{- end }}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}
  labels: {{- include "quorumor.labels" $ | nindent 4 }}
spec:
  clusterIP: None
  # A pod is ready only after it has joined, so the seeds' name must resolve before that.
  publishNotReadyAddresses: true
  selector: {{- include "quorumor.labels" $ | nindent 4 }}
    app.kubernetes.io/component: {{ $role }}
  ports:
    - {name: gossip, port: 7947, protocol: UDP}
    - {name: streams, port: 7947, protocol: TCP}
    - {name: http, port: 9947, protocol: TCP}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $name }}
  labels: {{- include "quorumor.labels" $ | nindent 4 }}
spec:
  serviceName: {{ $name }}
  replicas: {{ $replicas }}
  # After a full stop, the first pod becomes ready only when it meets another.
  podManagementPolicy: Parallel
  selector:
    matchLabels: {{- include "quorumor.labels" $ | nindent 6 }}
      app.kubernetes.io/component: {{ $role }}
  template:
    metadata:
      labels: {{- include "quorumor.labels" $ | nindent 8 }}
        app.kubernetes.io/component: {{ $role }}
      annotations:
        checksum/config: {{ $.Values.config | default "" | sha256sum | quote }}
        {{- range $key, $value := $.Values.podAnnotations }}
        {{- if not (kindIs "invalid" $value) }}
        {{ $key | quote }}: {{ include "quorumor.text" $value | quote }}
        {{- end }}
        {{- end }}
    spec:
      automountServiceAccountToken: false
      terminationGracePeriodSeconds: 20
      imagePullSecrets: {{- toYaml $.Values.imagePullSecrets | nindent 8 }}
      nodeSelector: {{- toYaml $.Values.nodeSelector | nindent 8 }}
      tolerations: {{- toYaml $.Values.tolerations | nindent 8 }}
      affinity: {{- toYaml $.Values.affinity | nindent 8 }}
      {{- if $isKeymaster }}
      # The keymasters vote, so the loss of one machine should cost only one of them.
      topologySpreadConstraints:
        - topologyKey: kubernetes.io/hostname
          maxSkew: 1
          whenUnsatisfiable: {{ $group.requireSpread | default false | ternary "DoNotSchedule" "ScheduleAnyway" }}
          nodeTaintsPolicy: Honor
          labelSelector:
            matchLabels: {{- include "quorumor.labels" $ | nindent 14 }}
              app.kubernetes.io/component: keymaster
      {{- end }}
      securityContext:
        runAsNonRoot: true
        runAsUser: 7947
        runAsGroup: 7947
        fsGroup: 7947
        seccompProfile: {type: RuntimeDefault}
      {{- if $isKeymaster }}
      initContainers:
        # The identity is made in the pod and never leaves it. The operator installs its credential.
        - name: admission
          {{- include "quorumor.container" $ | nindent 10 }}
          command: [sh, -ec]
          args:
            - |
              trap 'exit 143' TERM
              # fsGroup opens the files to the group at each mount, and `quorumor node` refuses such a directory.
              [ ! -e "$QUORUMOR_DIR" ] || chmod -R go= "$QUORUMOR_DIR"
              if [ -e "$QUORUMOR_DIR/credential" ]; then
                exit 0
              elif [ ! -e "$QUORUMOR_DIR/identity" ]; then
                quorumor node init --dir "$QUORUMOR_DIR"
              else
                quorumor node show  # a replaced pod has lost the log with its request
              fi
              until [ -e "$QUORUMOR_DIR/credential" ]; do sleep 1; done
              sleep 3  # the end of this container would kill the operator's `node install` before it answers
          volumeMounts:
            - {name: state, mountPath: /var/lib/quorumor}
      {{- end }}
      containers:
        - name: agent
          {{- include "quorumor.container" $ | nindent 10 }}
          {{- if and $isKeymaster $group.bootstrap }}
          command: [sh, -ec]
          args:
            - |
              set -- agent --config /etc/quorumor/agent.toml
              # A keymaster that has lost its volume must join the running cluster, and not start another.
              if [ "$POD_INDEX" = 0 ] && [ -z "$(getent hosts {{ include "quorumor.name" $ }}-ready.{{ $.Release.Namespace }}.svc)" ]; then
                set -- "$@" --bootstrap
                case $(quorumor node show --dir "$QUORUMOR_DIR" --json) in
                  *'"voter"'*) set -- "$@" --views --voters ;;
                esac
              fi
              exec quorumor "$@"
          {{- else }}
          args: [agent, --config, /etc/quorumor/agent.toml]
          {{- end }}
          env:
            {{- if $isKeymaster }}
            - name: POD_INDEX
              valueFrom: {fieldRef: {fieldPath: "metadata.labels['apps.kubernetes.io/pod-index']"}}
            {{- end }}
            {{- range $variable, $value := $variables }}
            - name: {{ $variable }}
              value: {{ $value | quote }}
            {{- end }}
          ports:
            - {name: gossip, containerPort: 7947, protocol: UDP}
            - {name: streams, containerPort: 7947, protocol: TCP}
            - {name: http, containerPort: 9947, protocol: TCP}
          # The port answers only after the admission, which may wait for a keymaster.
          startupProbe:
            httpGet: {path: /healthz, port: http}
            periodSeconds: 2
            failureThreshold: 300
          # Fails only if the event loop stalls. A restart does not help a node that is cut off.
          livenessProbe:
            httpGet: {path: /healthz, port: http}
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet: {path: /readyz, port: http}
            periodSeconds: 5
            timeoutSeconds: 3
          volumeMounts:
            - {name: state, mountPath: /var/lib/quorumor}
            - {name: config, mountPath: /etc/quorumor, readOnly: true}
            {{- if not $isKeymaster }}
            - {name: invitation, mountPath: /run/secrets/quorumor, readOnly: true}
            {{- end }}
      volumes:
        - name: config
          configMap: {name: {{ include "quorumor.name" $ | quote }}}
        {{- if not $isKeymaster }}
        - name: invitation
          secret: {secretName: {{ $group.invitationSecret | quote }}, defaultMode: 288}  # 0440
        {{- end }}
        {{- if not $group.storage }}
        - name: state
          emptyDir: {}
        {{- end }}
  {{- if $group.storage }}
  volumeClaimTemplates:
    - metadata: {name: state}
      spec:
        accessModes: [ReadWriteOnce]
        {{- with $group.storageClassName }}
        storageClassName: {{ . | quote }}
        {{- end }}
        resources: {requests: {storage: {{ $group.storage | quote }}}}
  {{- end }}
{{- end }}
