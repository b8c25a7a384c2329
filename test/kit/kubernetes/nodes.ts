// What a kubelet and the node lifecycle controller write to a Node.
import type { ApiClient } from './api-client.ts'
import { reportPod } from './kubelets.ts'
import { isReady, type Node, type Pod } from './objects.ts'

const UNREACHABLE = 'node.kubernetes.io/unreachable'
const CAPACITY = { cpu: '4', memory: '8Gi', pods: '110' }

const readyCondition = (isUp: boolean): object => {
  const now = new Date().toISOString().replace(/\.\d+/, '')
  return { type: 'Ready', status: isUp ? 'True' : 'Unknown', lastHeartbeatTime: now, lastTransitionTime: now }
}

export const registerNode = (api: ApiClient, name: string, address: string): Promise<void> =>
  api.change('POST', '/api/v1/nodes?fieldManager=k3s', {
    metadata: { name, labels: { 'kubernetes.io/hostname': name, 'kubernetes.io/os': 'linux' } },
    status: {
      conditions: [readyCondition(true)],
      nodeInfo: { kubeletVersion: 'v1.36.2+k3s1' },
      capacity: CAPACITY,
      allocatable: CAPACITY,
      addresses: [
        { type: 'InternalIP', address },
        { type: 'Hostname', address: name },
      ],
    },
  })

/** Sets the Ready condition of a Node and its pods, and the Node's `unreachable` taints. */
export const reportNode = async (api: ApiClient, name: string, isUp: boolean): Promise<void> => {
  const path = `/api/v1/nodes/${name}`
  await api.change('PATCH', `${path}/status`, { status: { conditions: [readyCondition(isUp)] } })
  const others = ((await api.get<Node>(path))?.spec.taints ?? []).filter(({ key }) => key !== UNREACHABLE)
  const added = isUp ? [] : ['NoSchedule', 'NoExecute'].map((effect) => ({ key: UNREACHABLE, effect }))
  await api.change('PATCH', path, { spec: { taints: [...others, ...added] } })
  for (const pod of await api.list<Pod>(`/api/v1/pods?fieldSelector=spec.nodeName=${name}`))
    if (pod.status.phase === 'Running' && isReady(pod) !== isUp)
      await reportPod(api, pod, isUp ? 'ready' : 'unready')
}
