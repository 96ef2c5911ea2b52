replicaCount: 3
podAnnotations: {}
nodeSelector: {}
