{{- if .Values.backup.location }}
# The cluster takes the backups by itself. This job only defines their schedule.
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ .Release.Name }}-schedule
  annotations:
    helm.sh/hook: post-install,post-upgrade
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
spec:
  template:
    spec:
      {{- include "cairn.podSecurity" . | nindent 6 }}
      restartPolicy: OnFailure
      containers:
        - name: schedule
          image: {{ .Values.image | quote }}
          args:
            - bash
            - -ec
            - |
              until pg_isready; do sleep 2; done
              psql --no-psqlrc --set=ON_ERROR_STOP=1 --single-transaction --file=- <<'END'
              \getenv location LOCATION
              \getenv retention RETENTION
              \getenv passphrase PASSPHRASE
              SELECT cairn.drop_backup_schedule(name) FROM cairn.backup_schedules WHERE name = 'helm';
              SELECT cairn.create_backup_schedule('helm', '@hourly', :'location', retention => :'retention',
                  passphrase => :'passphrase', continuous => true);
              END
          env:
            - {name: PGHOST, value: {{ .Release.Name | quote }}}
            - {name: PGUSER, value: {{ .Values.user | quote }}}
            - {name: PGDATABASE, value: {{ .Values.database | quote }}}
            - {name: PGSSLMODE, value: verify-full}
            - {name: PGSSLROOTCERT, value: /etc/cairn/ca.crt}
            - {name: LOCATION, value: {{ .Values.backup.location | quote }}}
            - {name: RETENTION, value: {{ .Values.backup.retention | quote }}}
            - name: PGPASSWORD
              valueFrom:
                secretKeyRef: {name: {{ include "cairn.passwordSecret" . }}, key: password}
            - name: PASSPHRASE
              valueFrom:
                secretKeyRef:
                  name: {{ required "backups need backup.secret" .Values.backup.secret | quote }}
                  key: passphrase
          securityContext: {{ include "cairn.containerSecurity" . }}
          volumeMounts:
            - {name: ca, mountPath: /etc/cairn, readOnly: true}
      volumes:
        - name: ca
          secret:
            secretName: {{ include "cairn.certificateSecret" . }}
            items: [{key: ca.crt, path: ca.crt}]
{{- end }}
