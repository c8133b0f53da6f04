# Runs a sweep in {{parts}} parts on Kubernetes. Written by `fencepost new sweep kubernetes`; change it as you like.
#
# Before: put the program into an image that your cluster can reach, and name that image twice below.
#
#   cp {{program}} fencepost
#   docker build -f {{dockerfile}} -t REGISTRY/fencepost . && docker push REGISTRY/fencepost
#
# Then:
#
#   kubectl apply -f sweep.yaml
#   kubectl logs -f job/fencepost-merge      says which parts are missing, and in the end the result
#
# That job fails unless the result is as expected. For another sweep, delete both jobs, and write this file again.

# The parts are written to one volume, so its storage class has to support ReadWriteMany.
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: fencepost
spec:
  accessModes: [ReadWriteMany]
  resources:
    requests:
      storage: 20Gi
---
apiVersion: batch/v1
kind: Job
metadata:
  name: fencepost
spec:
  completionMode: Indexed
  completions: {{parts}}
  parallelism: {{parts}}
  # A lost pod costs its part only.
  backoffLimitPerIndex: 3
  template:
    spec:
      restartPolicy: Never
      containers:
        - name: fencepost
          image: REGISTRY/fencepost
          command: [sh, -c]
          # Exit codes up to 3 are results, which `merge` judges together.
          args:
            - >-
              {{run}}
              --partition auto/{{parts}} --quiet --out "/sweep/{{folder}}/parts/part-$JOB_COMPLETION_INDEX" || test $? -le 3
          resources:
            requests:
              cpu: "2"
              memory: 1Gi
          volumeMounts:
            - name: sweep
              mountPath: /sweep
      volumes:
        - name: sweep
          persistentVolumeClaim:
            claimName: fencepost
---
apiVersion: batch/v1
kind: Job
metadata:
  name: fencepost-merge
spec:
  backoffLimit: 0
  template:
    spec:
      restartPolicy: Never
      containers:
        - name: fencepost
          image: REGISTRY/fencepost
          command: [sh, -c]
          # As long as parts are missing, `merge` names them and ends with 254.
          args:
            - >-
              folder=/sweep/{{folder}};
              until rm -rf $folder/whole; fencepost merge $folder/parts --out $folder/whole; code=$?; test $code -le 3;
              do sleep 60; done;
              rm -rf $folder/parts; exit $code
          volumeMounts:
            - name: sweep
              mountPath: /sweep
      volumes:
        - name: sweep
          persistentVolumeClaim:
            claimName: fencepost
