// Objects as the Kubernetes API lists them, with the fields that show which workloads are down.
export const listedNode = (name: string, address: string, ready = 'True') => ({
  metadata: { name },
  status: { addresses: [{ address }], conditions: [{ type: 'Ready', status: ready }] },
})

/** A pod of a StatefulSet in the namespace `shop`. */
export const listedPod = (workload: string, nodeName: string, ready = 'True') => ({
  metadata: {
    name: `${workload}-${nodeName}`,
    namespace: 'shop',
    ownerReferences: [{ kind: 'StatefulSet', name: workload, controller: true }],
  },
  spec: { nodeName },
  status: { phase: 'Running', conditions: [{ type: 'Ready', status: ready }] },
})
