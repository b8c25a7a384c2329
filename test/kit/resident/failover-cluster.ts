// A fake Kubernetes API and host, on which a server's workload failover runs.
import { renderManifest } from '@drover/protocol'
import { renderFailoverSettings } from '@drover/protocol/failover'
import type { ProgramReply } from '../../../packages/agent/src/core/failover/hung-node.ts'
import { mergePatch, objectAt, objectListAt } from '../k3s-double/src/api/kube-object.ts'
import type { HostWriter } from '../../../packages/agent/src/host/host.ts'
import type { KubeChange } from '../../../packages/agent/src/host/kube.ts'
import { createSpreadRound, createWatchRound } from '../../../packages/agent/src/failover/index.ts'

const SETTINGS = renderManifest(
  { charts: [], pods: [] },
  renderFailoverSettings({ notReadySeconds: 3, evictSeconds: 23 }),
)
export const SYSTEM = '/namespaces/kube-system'
export const PATHS = {
  coredns: `/apis/apps/v1${SYSTEM}/deployments/coredns`,
  traefik: `/apis/apps/v1${SYSTEM}/deployments/traefik`,
  dnsService: `/api/v1${SYSTEM}/services/kube-dns`,
  dnsAddon: `/apis/k3s.cattle.io/v1${SYSTEM}/addons/coredns`,
  settings: `/api/v1${SYSTEM}/configmaps/drover-workload-failover`,
  chartConfig: `/apis/helm.cattle.io/v1${SYSTEM}/helmchartconfigs/traefik`,
}
const LEASES = '/apis/coordination.k8s.io/v1/namespaces/kube-node-lease/leases'
const READY = [{ type: 'Ready', status: 'True' }]
const NAMES = ['one', 'two', 'three']

export const nodeOf = (name: string, spec: object = {}, version = 'v1.37.2+k3s1') => ({
  metadata: { name, resourceVersion: '1', labels: { 'kubernetes.io/hostname': name } },
  spec,
  status: {
    conditions: [{ type: 'DiskPressure', status: 'False' }, ...READY],
    addresses: [{ type: 'InternalIP', address: name }],
    nodeInfo: { kubeletVersion: version },
  },
})

export const deploymentOf = (name: string, podSpec: object = {}) => ({
  metadata: { name, namespace: 'kube-system', resourceVersion: '1' },
  spec: {
    replicas: 1,
    selector: { matchLabels: { app: name } },
    template: { spec: { containers: [{ name, image: name }], ...podSpec } },
  },
  status: { readyReplicas: 1 },
})

export const podOf = (
  name: string,
  { kind = 'ReplicaSet', seconds = 300, node = 'three', volumes = [{}] } = {},
) => ({
  metadata: {
    name,
    namespace: 'shop',
    resourceVersion: '1',
    labels: { 'pod-template-hash': 'abc' },
    ownerReferences: [{ kind, name: `${name}-abc`, controller: true }],
  },
  spec: {
    nodeName: node,
    tolerations: [{ key: 'node.kubernetes.io/unreachable', tolerationSeconds: seconds }],
    volumes,
  },
  status: { phase: 'Running', conditions: READY },
})

const initialObjects = (): Record<string, object> => {
  const byHost = { topologyKey: 'kubernetes.io/hostname', maxSkew: 1, whenUnsatisfiable: 'DoNotSchedule' }
  return {
    ...Object.fromEntries(NAMES.map((name) => [`/api/v1/nodes/${name}`, nodeOf(name)])),
    [PATHS.coredns]: deploymentOf('coredns', { topologySpreadConstraints: [byHost] }),
    [PATHS.traefik]: deploymentOf('traefik'),
    [PATHS.dnsService]: { metadata: { name: 'kube-dns', resourceVersion: '1' }, spec: {} },
    [PATHS.dnsAddon]: {},
    [PATHS.dnsAddon.replace('coredns', 'traefik')]: {},
    [PATHS.settings]: {},
  }
}

/** A server's view of three Nodes, whose clock advances by the rounds that it runs. */
export const openCluster = () => {
  const objects = initialObjects()
  const state = {
    now: 0,
    manifest: SETTINGS,
    off: [''],
    behindNat: '',
    /** What the programs at each address do. A Node that is listed doesn't renew its Lease. */
    replies: {} as Record<string, ProgramReply>,
    refused: '',
    changes: [] as KubeChange[],
  }
  const listOf = (path: string): object[] | undefined => {
    const within = (part: string) => Object.keys(objects).filter((key) => key.includes(part))
    if (path.includes('/nodes?')) return within('/nodes/').map((key) => objects[key] ?? {})
    const node = /nodeName%3D(\w+)/.exec(path)?.[1]
    if (node !== undefined)
      return listOf('/pods?')?.filter((pod) => objectAt(pod, 'spec')['nodeName'] === node)
    if (path.includes('/pods?')) return within('/pods/').map((key) => objects[key] ?? {})
    if (!path.startsWith(`${LEASES}?`)) return undefined
    const renewTime = (name: string) =>
      String(state.off.includes(name) || name in state.replies ? 3 : Math.floor(state.now / 10_000))
    return NAMES.map((name) => ({ metadata: { name }, spec: { renewTime: renewTime(name) } }))
  }
  const get = async (_identity: unknown, path: string) => {
    const items = listOf(path)
    const found = items === undefined ? objects[path] : { items }
    return { status: found === undefined ? 404 : 200, body: JSON.stringify(found ?? {}) }
  }
  const change = async (request: KubeChange) => {
    const path = request.path.replace(/\/status$|\?.*/, '')
    if (path === state.refused) return { status: 409, body: '' }
    state.changes.push(request)
    if (request.method === 'DELETE') Reflect.deleteProperty(objects, path)
    else objects[path] = objectAt(mergePatch(objects[path], request.body))
    return { status: 200, body: '' }
  }
  const gaps = {}
  const conntrack = { listing: (): string | Promise<string> => '', deleted: [] as string[] }
  const run = async (tool: string, args: string[]) => {
    if (args[0] === '-D') conntrack.deleted.push(`${tool} ${args.join(' ')}`)
    return { code: 0, stdout: args[0] === '-L' ? await conntrack.listing() : '' }
  }
  const programs = { has: async (tool: string) => tool.startsWith('k3s/'), change: run }
  const tools = {
    host: {
      files: { text: async () => state.manifest },
      kube: { get, change },
      tools: programs,
    } as unknown as HostWriter,
    dial: async ({ ip }: { ip: string }) =>
      ({
        outcome: [...state.off, state.behindNat].includes(ip) ? 'unreachable' : 'refused',
        connectUs: null,
      }) as const,
    probeProgram: async ({ ip }: { ip: string }) => state.replies[ip] ?? 'closed',
    monotonic: () => state.now,
    log: () => undefined,
    reportGaps: (found: object) => void Object.assign(gaps, found),
  }
  const watch = createWatchRound(tools)
  return {
    host: tools.host,
    objects,
    state,
    gaps,
    conntrack,
    spread: createSpreadRound(tools),
    watchFor: async (seconds: number) => {
      const end = state.now + seconds * 1000
      while (state.now < end) state.now += await watch()
    },
    edit: (path: string, patch: object) => void (objects[path] = objectAt(mergePatch(objects[path], patch))),
    replicasOf: (path: string) => objectAt(objects[path], 'spec')['replicas'],
    podSpecOf: (path: string) => objectAt(objects[path], 'spec', 'template', 'spec'),
    readinessOf: (path: string) => objectListAt(objects[path], 'status', 'conditions').at(-1)?.['status'],
  }
}
