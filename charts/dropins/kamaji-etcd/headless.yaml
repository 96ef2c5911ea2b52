# A learner's DNS name must resolve before its pod is ready.
- {op: add, path: /spec/publishNotReadyAddresses, value: true}
