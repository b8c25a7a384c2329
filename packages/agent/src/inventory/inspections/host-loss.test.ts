import { renderFailoverSettings } from '@drover/protocol/failover'
import { type InspectionParams, INSPECTIONS } from '@drover/protocol/inspections'
import { describe, expect, it } from 'vitest'
import type { HostReader } from '../../host/host.ts'
import { inspectCluster } from './index.ts'

const HOSTNAME = 'kubernetes.io/hostname'
const UNREACHABLE = 'node.kubernetes.io/unreachable'
const DEFAULT_TOLERATIONS = ['node.kubernetes.io/not-ready', UNREACHABLE].map((key) => ({
  key,
  operator: 'Exists',
  effect: 'NoExecute',
  tolerationSeconds: 300,
}))

const node = (name: string, { isDead = false, status = {} } = {}) => ({
  metadata: { name, labels: { [HOSTNAME]: name, 'topology.kubernetes.io/zone': `zone-${name}` } },
  spec: isDead ? { taints: ['NoSchedule', 'NoExecute'].map((effect) => ({ key: UNREACHABLE, effect })) } : {},
  status: {
    allocatable: { cpu: '2', memory: '4005892Ki' },
    conditions: [{ type: 'Ready', status: isDead ? 'Unknown' : 'True' }],
    ...status,
  },
})

const conditions = (ready: string, containers: string) => [
  { type: 'Ready', status: ready },
  { type: 'ContainersReady', status: containers },
  { type: 'PodScheduled', status: 'True' },
]
const STATUSES = {
  ready: { phase: 'Running', conditions: conditions('True', 'True') },
  // The Node controller changes only the condition Ready.
  stranded: { phase: 'Running', conditions: conditions('False', 'True') },
  evicted: { phase: 'Running', conditions: conditions('False', 'True') },
  crashing: { phase: 'Running', conditions: conditions('False', 'False') },
  creating: { phase: 'Pending', conditions: conditions('False', 'False') },
  unschedulable: {
    phase: 'Pending',
    conditions: [{ type: 'PodScheduled', status: 'False', reason: 'Unschedulable' }],
  },
}

type PodOptions = {
  readonly state?: keyof typeof STATUSES
  readonly claim?: string
  readonly spec?: object
  readonly metadata?: object
  readonly labels?: object
  readonly restarts?: number
}

const identityOf = (kind: string, name: string, suffix = 'new') => {
  if (kind === 'Pod') return { name }
  const owner = kind === 'Deployment' ? { kind: 'ReplicaSet', name: `${name}-5d78c9869d` } : { kind, name }
  return { name: `${owner.name}-${suffix}`, ownerReferences: [{ ...owner, controller: true }] }
}

/** `workload` is such as `Deployment shop/web`, or `Pod shop/debug`. */
const pod = (workload: string, nodeName: string | undefined, options: PodOptions = {}) => {
  const { state = 'ready', claim, restarts: restartCount = 0 } = options
  const [kind = '', namespace, name = ''] = workload.split(/[ /]/)
  return {
    metadata: {
      ...identityOf(kind, name, nodeName),
      namespace,
      labels: { app: name, 'pod-template-hash': '5d78c9869d', ...options.labels },
      deletionTimestamp: state === 'evicted' ? '2026-01-01T00:06:00Z' : undefined,
      ...options.metadata,
    },
    spec: {
      nodeName,
      restartPolicy: kind === 'Job' ? 'Never' : 'Always',
      tolerations: DEFAULT_TOLERATIONS,
      containers: [{ name, resources: { requests: { cpu: '100m' } } }],
      volumes: claim === undefined ? [] : [{ name: 'data', persistentVolumeClaim: { claimName: claim } }],
      ...options.spec,
    },
    status: { ...STATUSES[state], containerStatuses: [{ restartCount }] },
  }
}

const affinity = (key: string, value: string) => ({
  required: { nodeSelectorTerms: [{ matchExpressions: [{ key, operator: 'In', values: [value] }] }] },
})
const volume = (claim: string, spec: object, phase = 'Bound') => ({
  metadata: { name: `pvc-${claim}` },
  spec: { accessModes: ['ReadWriteOnce'], claimRef: { namespace: 'shop', name: claim }, ...spec },
  status: { phase },
})
const LOCAL = { local: { path: '/var/lib/rancher/k3s/storage/x' }, nodeAffinity: affinity(HOSTNAME, 'one') }
const job = (name: string, spec: object, failed?: number) => ({
  metadata: { name, namespace: 'shop' },
  spec: { backoffLimit: 6, podReplacementPolicy: 'TerminatingOrFailed', ...spec },
  status: { active: 1, failed },
})

type Lists = Readonly<Record<string, readonly object[]>>

/** A server whose API has these lists, by the last part of their path. */
const serverWith = (lists: Lists, manifest: string | null = null): HostReader => {
  const get: HostReader['kube']['get'] = async (_identity, path) => {
    const items = lists[path.split('?')[0]?.split('/').at(-1) ?? '']
    return items === undefined
      ? { status: 404, body: '' }
      : { status: 200, body: JSON.stringify({ metadata: {}, items }) }
  }
  return { kube: { get }, files: { text: async () => manifest } } as unknown as HostReader
}

const ALIVE = ['one', 'two', 'three'].map((name) => node(name))
const ONE_DEAD = [node('one', { isDead: true }), node('two'), node('three')]

const inspect = async (lists: Lists, params: Partial<InspectionParams<'host-loss'>> = {}) =>
  INSPECTIONS['host-loss'].report.parse(
    await inspectCluster(serverWith({ nodes: ALIVE, ...lists }), 'host-loss', {
      nodes: ['one'],
      together: true,
      ...params,
    }),
  )
const outcomes = async (...args: Parameters<typeof inspect>): Promise<readonly string[]> =>
  (await inspect(...args)).workloads.map(({ name, outcome }) => `${name}: ${outcome}`)

const WEB = 'Deployment shop/web'
const DB = 'StatefulSet shop/db'
const COREDNS = 'Deployment kube-system/coredns'
const DNS_LABELS = { 'k8s-app': 'kube-dns' }

it('with workloadFailover, only stateless pods are said to move early, and not from a Node that Kubernetes has marked', async () => {
  const lists = {
    nodes: ALIVE,
    pods: [
      pod(WEB, 'one'),
      pod('Deployment shop/files', 'one', { claim: 'shared' }),
      pod('Deployment shop/cron', 'one'),
    ],
    deployments: [
      { metadata: { name: 'cron', namespace: 'shop' }, spec: { strategy: { type: 'Recreate' } } },
    ],
  }
  const server = serverWith(lists, renderFailoverSettings({ notReadySeconds: 3, evictSeconds: 23 }))
  expect(await inspectCluster(server, 'host-loss', { nodes: ['one'], together: true })).toMatchObject({
    workloads: [20, 300, 300].map((evictionSeconds) => ({ evictionSeconds })),
  })
  lists.nodes = ONE_DEAD
  expect(await inspectCluster(server, 'host-loss', { nodes: ['one'], together: true })).toMatchObject({
    workloads: [300, 300, 300].map((evictionSeconds) => ({ evictionSeconds })),
  })
})

describe("k3s's only CoreDNS pod is on a Node that dies", () => {
  const dns = (on: string | undefined, state: keyof typeof STATUSES) =>
    pod(COREDNS, on, { state, labels: DNS_LABELS })
  const lost = { name: COREDNS, node: 'one', service: 'dns', readyElsewhere: 0 }
  const moves = [{ ...lost, outcome: 'moves', evictionSeconds: 300 }]
  const evicted = dns('one', 'evicted')

  it.each([
    ['while the Node still looks Ready', ALIVE, [dns('one', 'ready')], moves],
    ['once it is NotReady', ONE_DEAD, [dns('one', 'stranded')], moves],
    [
      'while a replacement starts',
      ONE_DEAD,
      [evicted, dns('two', 'creating')],
      [{ ...lost, outcome: 'starting', evictionSeconds: null }],
    ],
    [
      'while no Node takes its replacement',
      ONE_DEAD,
      [evicted, dns(undefined, 'unschedulable')],
      [{ ...lost, outcome: 'no-node', evictionSeconds: null }],
    ],
    ['once its replacement is ready', ONE_DEAD, [evicted, dns('two', 'ready')], []],
  ])('%s', async (...[, nodes, pods, workloads]) => {
    expect(await inspect({ nodes, pods })).toMatchObject({
      notReady: nodes === ALIVE ? [] : ['one'],
      workloads,
    })
  })

  it("DNS isn't called down while another workload serves it", async () => {
    const pods = [dns('one', 'ready'), pod('DaemonSet kube-system/dns', 'two', { labels: DNS_LABELS })]
    expect((await inspect({ pods })).workloads).toMatchObject([{ name: COREDNS, service: null }])
  })
})

it('each kind of workload on a Node gets its outcome, with the ingress controller first', async () => {
  const attached = {
    volumesAttached: ['disk', 'share'].map((id) => ({ name: `kubernetes.io/csi/csi.example^${id}` })),
  }
  const csi = (volumeHandle: string) => ({ csi: { driver: 'csi.example', volumeHandle } })
  const lists = {
    nodes: [node('one', { status: attached }), node('two')],
    persistentvolumes: [
      volume('files', LOCAL),
      volume('disk', csi('disk')),
      volume('share', { ...csi('share'), accessModes: ['ReadWriteMany'] }),
    ],
    jobs: [job('import', { backoffLimit: 0 }), job('report', {})],
    pods: [
      pod('Deployment shop/files', 'one', { claim: 'files' }),
      pod('Deployment shop/disk', 'one', { claim: 'disk' }),
      pod('Deployment shop/share', 'one', { claim: 'share' }),
      pod('Deployment shop/pinned', 'one', { spec: { nodeSelector: { [HOSTNAME]: 'one' } } }),
      pod('Deployment shop/tolerant', 'one', { spec: { tolerations: [{ operator: 'Exists' }] } }),
      pod('Deployment shop/broken', 'one', { state: 'crashing' }),
      pod('Deployment shop/leaving', 'one', { state: 'evicted' }),
      pod('DaemonSet kube-system/svclb-traefik', 'one'),
      pod('Pod shop/debug', 'one'),
      pod('Cluster shop/postgres', 'one'),
      pod('Job shop/import', 'one'),
      pod('Job shop/report', 'one'),
      ...['one', 'two'].flatMap((on) => [pod(WEB, on), pod(DB, on)]),
      pod('Deployment kube-system/traefik', 'one', { labels: { 'app.kubernetes.io/name': 'traefik' } }),
    ],
  }
  expect(await outcomes(lists)).toEqual([
    'Deployment kube-system/traefik: moves',
    'Deployment shop/files: local-volume',
    'Deployment shop/disk: held',
    'Deployment shop/pinned: no-node',
    'Deployment shop/tolerant: not-evicted',
    'Pod shop/debug: no-controller',
    'Job shop/import: job-fails',
    'Cluster shop/postgres: operator',
    'Deployment shop/share: moves',
    'Job shop/report: moves',
    `${DB}: held`,
  ])
  const { workloads } = await inspect(lists)
  expect([workloads[0]?.service, workloads.at(-1)?.readyElsewhere]).toEqual(['ingress', 1])
})

it.each([
  ['a Terminating StatefulSet pod is held', [pod(DB, 'one', { state: 'evicted' })], [`${DB}: held`]],
  [
    'a StatefulSet pod with a local volume waits for its data',
    [pod(DB, 'one', { state: 'evicted', claim: 'data' })],
    [`${DB}: local-volume`],
  ],
  [
    'so does its replacement, once the pod is deleted',
    [pod(DB, undefined, { state: 'unschedulable', claim: 'data' })],
    [`${DB}: local-volume`],
  ],
  [
    'a replacement that selects only this Node waits',
    [pod(WEB, undefined, { state: 'unschedulable', spec: { nodeSelector: { [HOSTNAME]: 'one' } } })],
    [`${WEB}: no-node`],
  ],
  [
    "a pod that is unschedulable for its own reasons isn't listed",
    [pod(WEB, undefined, { state: 'unschedulable' })],
    [],
  ],
  [
    "a deleted Deployment's Terminating pod isn't listed",
    [pod(WEB, 'one', { state: 'evicted', claim: 'data' })],
    [],
  ],
  [
    "a Job whose replacement has ended isn't listed",
    [pod('Job shop/report', 'one', { state: 'evicted' })],
    [],
  ],
])('on a dead Node, %s', async (_title, pods, expected) => {
  const persistentvolumes = [volume('data', LOCAL)]
  expect(await outcomes({ nodes: ONE_DEAD, pods, persistentvolumes, jobs: [job('report', {})] })).toEqual(
    expected,
  )
})

it('a deleted Node counts as not Ready, and keeps the users of its volumes', async () => {
  const pods = [pod(DB, undefined, { state: 'unschedulable', claim: 'data' })]
  expect(
    await inspect({ nodes: [node('two')], pods, persistentvolumes: [volume('data', LOCAL)] }),
  ).toMatchObject({
    notReady: ['one'],
    workloads: [{ name: DB, outcome: 'local-volume' }],
  })
})

it('two replicas stop only if both of their Nodes are gone', async () => {
  const pods = [pod(WEB, 'one'), pod(WEB, 'two')]
  expect(await outcomes({ pods }, { nodes: null, together: false })).toEqual([])
  expect(await outcomes({ pods }, { nodes: ['one', 'two'] })).toHaveLength(2)
  expect(await outcomes({ pods, nodes: ONE_DEAD }, { nodes: ['two'], together: false })).toEqual([
    `${WEB}: moves`,
  ])
})

it("a Node's own data includes unused and released volumes and last replicas, which stop pods on other Nodes", async () => {
  const replica = (volumeName: string, nodeID: string, failedAt = '') => ({
    metadata: { namespace: 'longhorn-system' },
    spec: { volumeName, nodeID, healthyAt: '2026-01-01T00:00:00Z', failedAt },
  })
  const csi = { csi: { driver: 'topolvm.io', volumeHandle: 'x' } }
  const report = await inspect({
    pods: [pod(WEB, 'two', { claim: 'last' })],
    persistentvolumes: [
      volume('unused', LOCAL),
      volume('old', LOCAL, 'Released'),
      volume('lvm', { ...csi, nodeAffinity: affinity(HOSTNAME, 'one') }),
      volume('cloud', { ...csi, nodeAffinity: affinity('topology.kubernetes.io/zone', 'zone-one') }),
      volume('other', { ...LOCAL, nodeAffinity: affinity(HOSTNAME, 'two') }),
    ],
    replicas: [
      replica('last', 'one'),
      replica('last', 'two', '2026-01-02T00:00:00Z'),
      replica('safe', 'one'),
      replica('safe', 'two'),
    ],
    volumes: ['last', 'safe'].map((name) => ({
      metadata: { name },
      status: { kubernetesStatus: { namespace: 'shop', pvcName: name } },
    })),
  })
  expect(report.volumes.map(({ name, kind }) => `${kind} ${name}`)).toEqual([
    'local shop/unused',
    'local pvc-old',
    'local shop/lvm',
    'longhorn shop/last',
  ])
  expect(report.workloads).toMatchObject([{ name: WEB, node: 'one', outcome: 'local-volume' }])
})

it('a report on 5,000 pods fits its message, counts the rest, and keeps cluster DNS', async () => {
  const nodes = Array.from({ length: 50 }, (_, at) =>
    node(`node-${String(at)}`, { status: { allocatable: { cpu: '64' } } }),
  )
  const pods = Array.from({ length: 5000 }, (_, at) =>
    pod(`Deployment shop/app-${String(at)}`, `node-${String(at % 50)}`),
  )
  const dns = pod(COREDNS, 'node-49', { labels: DNS_LABELS })
  const { workloads, omitted } = await inspect(
    { nodes, pods: [...pods, dns] },
    { nodes: null, together: false },
  )
  expect([workloads[0]?.name, workloads.length + omitted.workloads]).toEqual([COREDNS, 5001])
})

const policy = (...rules: readonly object[]) => ({ podFailurePolicy: { rules } })
const onDisruption = (action: string) => ({
  action,
  onPodConditions: [{ type: 'DisruptionTarget', status: 'True' }],
})
const onExit = (action: string, operator: string, ...values: readonly number[]) => ({
  action,
  onExitCodes: { operator, values },
})
const PER_INDEX = { backoffLimit: 2_147_483_647, backoffLimitPerIndex: 1 }
const failedBefore = (count: string) => ({
  metadata: { annotations: { 'batch.kubernetes.io/job-index-failure-count': count } },
})
const ON_FAILURE = { spec: { restartPolicy: 'OnFailure' } }

it.each<[string, object, PodOptions, boolean[]]>([
  ['the default limit', job('a', {}), {}, [true, true]],
  ['a limit of 0', job('a', { backoffLimit: 0 }), {}, [false, false]],
  ['one retry left', job('a', { backoffLimit: 2 }, 1), {}, [true, true]],
  ['its limit used up', job('a', { backoffLimit: 2 }, 2), {}, [false, false]],
  [
    'a policy that ignores evictions',
    job('a', { backoffLimit: 0, ...policy(onDisruption('Ignore')) }),
    {},
    [true, false],
  ],
  ['a policy that fails on evictions', job('a', policy(onDisruption('FailJob'))), {}, [false, true]],
  [
    'an earlier rule for any exit code',
    job('a', policy(onExit('FailJob', 'NotIn', 42), onDisruption('Ignore'))),
    {},
    [false, false],
  ],
  ['a rule for another exit code', job('a', policy(onExit('FailJob', 'In', 42))), {}, [true, true]],
  ['an index with a retry left', job('a', PER_INDEX, 9), failedBefore('0'), [true, true]],
  ['an index without one', job('a', PER_INDEX), failedBefore('1'), [false, false]],
  ['restarts left', job('a', { backoffLimit: 3 }), { ...ON_FAILURE, restarts: 1 }, [true, true]],
  ['its restarts used up', job('a', { backoffLimit: 3 }), { ...ON_FAILURE, restarts: 2 }, [true, false]],
])(
  'whether a Job with %s survives an eviction and a reboot',
  async (...[, object, options, [survivesEviction, survivesReboot]]) => {
    const server = serverWith({
      jobs: [object],
      pods: [pod('Job shop/a', 'one', options), pod('Job shop/a', 'two')],
    })
    expect(await inspectCluster(server, 'running-jobs', { nodes: ['one'] })).toEqual({
      items: [{ name: 'Job shop/a', node: 'one', survivesEviction, survivesReboot }],
      omitted: 0,
    })
  },
)
