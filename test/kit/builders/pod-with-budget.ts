/**
 * Builds a kubectl List with a pod that has emptyDir data, and a PodDisruptionBudget that blocks its
 * eviction. The pod needs an owner for a drain to evict it, so `owner` is the UID of the namespace's
 * `kube-root-ca.crt`.
 */
export const podWithDisruptionBudget = (node: string, owner: string): string => {
  const pod = {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: {
      name: 'web-1',
      namespace: 'default',
      labels: { app: 'web' },
      ownerReferences: [
        { apiVersion: 'v1', kind: 'ConfigMap', name: 'kube-root-ca.crt', uid: owner, controller: true },
      ],
    },
    spec: {
      nodeName: node,
      hostNetwork: true,
      terminationGracePeriodSeconds: 0,
      volumes: [{ name: 'cache', emptyDir: {} }],
      containers: [
        {
          name: 'web',
          image: 'docker.io/library/busybox:lab',
          imagePullPolicy: 'Never',
          command: ['/bin/busybox', 'sleep', '100000'],
          volumeMounts: [{ name: 'cache', mountPath: '/cache' }],
        },
      ],
    },
  }
  const budget = {
    apiVersion: 'policy/v1',
    kind: 'PodDisruptionBudget',
    metadata: { name: 'web', namespace: 'default' },
    spec: { minAvailable: 1, selector: { matchLabels: { app: 'web' } } },
  }
  return JSON.stringify({ apiVersion: 'v1', kind: 'List', items: [pod, budget] })
}
