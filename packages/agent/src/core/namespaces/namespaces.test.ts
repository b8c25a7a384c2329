import { describe, expect, it } from 'vitest'
import { PvSchema } from '../volumes/claims.ts'
import { describeDifferences } from './differences.ts'
import { createObjectJudge, type LiveState } from './judge-object.ts'
import { toNewObject } from './new-object.ts'
import { finalStatusOf } from './one-time-work.ts'
import { describeRights, referencesOf, servesNamespace } from './outside-objects.ts'
import { outlineOf } from './ownership.ts'
import { rankOf, roleInFirstPass } from './restore-order.ts'
import { findRetainedVolume } from './retained-volume.ts'
import { ApiObjectSchema, partOf, pathOf, RESTORING_ANNOTATION, type SavedObject } from './saved-object.ts'

type Fields = Readonly<Record<string, unknown>> & { readonly metadata?: object }

const KINDS: Record<string, string> = { serviceaccounts: 'ServiceAccount', 'restores.example.com': 'Restore' }

/** `id` is as in kubectl, such as `jobs.batch/import`, and is the UID too. */
const saved = (id: string, { metadata, ...rest }: Fields = {}): SavedObject => {
  const [resource = '', name] = id.split('/')
  const group = resource.replace(/^[^.]*\.?/, '')
  return {
    resource: {
      name: resource,
      kind: KINDS[resource] ?? 'Kind',
      apiVersion: group ? `${group}/v1` : 'v1',
      path: `/${resource}`,
    },
    object: ApiObjectSchema.parse({ metadata: { name, uid: id, ...metadata }, ...rest }),
  }
}
const ownedBy = (uid: string, kind = 'Kind') => ({
  ownerReferences: [{ kind, name: uid.split('/')[1], uid, controller: true }],
})
const release = (revision: number, text: string): SavedObject =>
  saved(`secrets/v${String(revision)}`, {
    type: 'helm.sh/release.v1',
    metadata: { labels: { name: 'shop' } },
    data: { release: text },
  })
const withCondition = (type: string, status = 'True') => ({ status: { conditions: [{ type, status }] } })
const holding = (...addresses: readonly unknown[]) => ({
  addresses: new Map(addresses.map((one) => [one, 'other/web'])),
})

const TOKEN = saved('secrets/ci', { type: 'kubernetes.io/service-account-token', data: { token: 'old' } })
const SERVICE = saved('services/web', {
  spec: {
    clusterIP: '10.43.0.9',
    clusterIPs: ['10.43.0.9'],
    ports: [{ nodePort: 30080 }, { nodePort: 30443 }],
  },
})
const balanced = (ips: readonly string[], metadata = {}) =>
  saved('services/dns', {
    metadata,
    spec: {},
    status: { loadBalancer: { ingress: ips.map((ip) => ({ ip })) } },
  })

describe('the outcome of an object', () => {
  const judge = (
    all: readonly SavedObject[],
    live: readonly SavedObject[] = [],
    more: Partial<LiveState> = {},
  ) => {
    const outcomeOf = createObjectJudge(all.map(outlineOf), {
      missingApis: new Set(['widgets.example.com']),
      releases: live.map((one) => outlineOf(one).object),
      ...holding(),
      ...more,
    })
    return all.map((one) => outcomeOf(one, live.find((other) => pathOf(other) === pathOf(one))?.object))
  }

  it('is nothing for what Kubernetes generates, but the Endpoints of a Service without a selector are created', () =>
    expect(
      judge([
        saved('services/web', { spec: { selector: {} } }),
        saved('endpoints/web'),
        saved('services/nas', { spec: {} }),
        saved('endpoints/nas'),
        saved('configmaps/kube-root-ca.crt'),
        saved('secrets/going', { metadata: { deletionTimestamp: '2026-01-01T00:00:00Z' } }),
        saved('ciliumendpoints.cilium.io/web', { metadata: { ownerReferences: [{ kind: 'Pod' }] } }),
      ]),
    ).toEqual(['created', null, 'created', 'created', null, null, null]))

  it.each([
    ['owned', saved('pods/a', { metadata: ownedBy('jobs.batch/a') })],
    ['created', saved('secrets/a', { metadata: ownedBy('stores.example.com/a') })],
    ['created', saved('persistentvolumeclaims/a', { metadata: ownedBy('stores.example.com/a') })],
    ['created', saved('pods/a', { spec: { restartPolicy: 'Always' } })],
    ['task', saved('pods/a', { spec: { restartPolicy: 'OnFailure' } })],
    ['finished', saved('jobs.batch/a', withCondition('Complete'))],
    ['finished', saved('jobs.batch/a', withCondition('FailureTarget'))],
    ['suspended', saved('jobs.batch/a', withCondition('Suspended', 'False'))],
    ['created', saved('jobs.batch/a', { spec: { suspend: true } })],
    ['task', saved('restores.example.com/a', withCondition('Complete'))],
    ['task', saved('runs.example.com/a', withCondition('Succeeded', 'Unknown'))],
    ['task', saved('backups.example.com/a', { status: { phase: 'completed' } })],
    ['task', saved('backups.example.com/a', { status: { state: 'Failed' } })],
    ['task', saved('backups.example.com/a', { status: { completionTimestamp: '2026-01-01T00:00:00Z' } })],
    [
      'task',
      saved('backups.example.com/a', { status: { phase: 'running', startedAt: '2026-01-01T00:00:00Z' } }),
    ],
    ['created', saved('stores.example.com/a', withCondition('LastBackupSucceeded'))],
    ['created', saved('schedules.example.com/a', { status: { lastCompletionTime: '2026-01-01T00:00:00Z' } })],
    ['no-api', saved('widgets.example.com/a')],
    ['new-token', TOKEN],
    ['created', SERVICE],
  ])('is %s if it is missing (%#)', (outcome, object) => expect(judge([object])).toEqual([outcome]))

  it('leaves out a resource that owns only a Job, unless the user starts it', () => {
    const all = [
      saved('restores.example.com/a'),
      saved('jobs.batch/a', { metadata: ownedBy('restores.example.com/a') }),
    ]
    expect(judge(all)).toEqual(['task', 'owned'])
    expect(judge(all, [], { start: ['Restore/a'] })).toEqual(['created', 'owned'])
  })

  it('restores a resource that keeps pods running whatever it reports, and its Job only with it', () => {
    const all = [
      saved('stores.example.com/a', { status: { phase: 'Succeeded' } }),
      saved('podsets.example.com/a', { metadata: ownedBy('stores.example.com/a') }),
      saved('pods/a', { metadata: ownedBy('podsets.example.com/a') }),
      saved('jobs.batch/a', { metadata: ownedBy('stores.example.com/a'), ...withCondition('Complete') }),
    ]
    expect(judge(all)).toEqual(['created', 'owned', 'owned', 'finished'])
    expect(judge(all, [], { jobOwners: new Set(['/stores.example.com/a']) })[3]).toBe('owned')
  })

  it.each(['cronjobs.batch/a', 'helmcharts.helm.cattle.io/a'])('restores %s although it owns a Job', (id) =>
    expect(judge([saved(id), saved('jobs.batch/a', { metadata: ownedBy(id) })])[0]).toBe('created'),
  )

  it("says that a Service's address is taken, unless all Services share it", () => {
    expect(judge([SERVICE], [], holding(30080))).toEqual(['new-address'])
    const taken = holding('192.0.2.1')
    expect(judge([balanced(['192.0.2.1'])], [], taken)).toEqual(['new-address'])
    expect(judge([balanced(['192.0.2.1'])], [], { ...taken, nodeAddresses: new Set(['192.0.2.1']) })).toEqual(
      ['created'],
    )
  })

  it('distinguishes live objects with the same data, with other data, from an interrupted restore and in deletion', () => {
    const all = ['a', 'b', 'c', 'd'].map((name) => saved(`secrets/${name}`, { data: { key: '1' } }))
    const live = [
      saved('secrets/a', { data: { key: '1' } }),
      saved('secrets/b', { data: { key: '2' } }),
      saved('secrets/c', { metadata: { annotations: { [RESTORING_ANNOTATION]: 'created' } } }),
      saved('secrets/d', { metadata: { deletionTimestamp: '2026-01-01T00:00:00Z' } }),
    ]
    expect(judge(all, live)).toEqual(['exists', 'differs', 'created', 'created'])
  })

  it.each([
    ['created', {}],
    ['exists', { imagePullSecrets: [{ name: 'registry' }] }],
    ['differs', { imagePullSecrets: [{ name: 'other' }] }],
  ])('is %s for the default account by its contents %j', (outcome, live) => {
    const account = saved('serviceaccounts/default', { imagePullSecrets: [{ name: 'registry' }] })
    expect(judge([account], [saved('serviceaccounts/default', live)])).toEqual([outcome])
  })

  it("completes Helm's history, but doesn't mix it with that of a new installation", () => {
    const history = [release(1, 'one'), release(2, 'two')]
    expect(judge(history, [release(1, 'one')])).toEqual(['exists', 'created'])
    expect(judge(history, [release(1, 'new')])).toEqual(['exists', 'other-release'])
  })
})

describe('a new object', () => {
  const renew = (object: SavedObject, ...taken: readonly unknown[]): Fields =>
    JSON.parse(JSON.stringify(toNewObject(object, holding(...taken)).object)) as Fields
  const managing = (field: string) => ({
    managedFields: [{ manager: 'helm', fieldsV1: { 'f:spec': { [`f:${field}`]: {} } } }],
  })

  it('has no status, owner, binding, token, or reference to a source that is gone', () => {
    const metadata = {
      ownerReferences: [{ kind: 'Service' }],
      annotations: { 'pv.kubernetes.io/bind-completed': 'yes', own: 'yes' },
      finalizers: ['snapshot.storage.kubernetes.io/pvc-as-source-protection', 'example.com/own'],
      managedFields: [{ manager: 'helm' }, { manager: 'k3s', subresource: 'status' }],
    }
    const spec = { volumeName: 'old', dataSource: {}, dataSourceRef: {} }
    expect(renew(saved('persistentvolumeclaims/a', { metadata, spec, status: {} }))).toEqual({
      apiVersion: 'v1',
      kind: 'Kind',
      metadata: {
        name: 'a',
        labels: {},
        annotations: { own: 'yes' },
        finalizers: ['example.com/own'],
        managedFields: [{ manager: 'helm' }],
      },
      spec: {},
    })
    expect(renew(TOKEN)).not.toHaveProperty('data')
  })

  it("keeps each of a Service's addresses that is free", () => {
    expect(renew(SERVICE)['spec']).toEqual(SERVICE.object['spec'])
    expect(renew(SERVICE, '10.43.0.9', 30080)['spec']).toEqual({ ports: [{}, { nodePort: 30443 }] })
  })

  it('asks a load balancer for the address that it had chosen, where that can work', () => {
    const asked = (service: SavedObject, ...taken: string[]) =>
      partOf(renew(service, ...taken), 'spec')['loadBalancerIP']
    expect(asked(balanced(['192.0.2.1']))).toBe('192.0.2.1')
    expect(asked(balanced(['192.0.2.1']), '192.0.2.1')).toBeUndefined()
    expect(asked(balanced(['192.0.2.1', '2001:db8::1']))).toBeUndefined()
    expect(
      asked(balanced(['192.0.2.1'], { annotations: { 'metallb.io/loadBalancerIPs': '192.0.2.1' } })),
    ).toBeUndefined()
  })

  it.each([
    ['persistentvolumeclaims/a', { volumeName: 'static' }, managing('volumeName')],
    ['pods/a', { nodeName: 'two' }, managing('nodeName')],
    ['jobs.batch/a', { manualSelector: true, selector: {}, template: {}, suspend: true }, {}],
  ])('%s keeps %j', (id, spec, metadata) =>
    expect(renew(saved(id, { spec, metadata }))['spec']).toEqual(spec),
  )

  it("drops the scheduler's Node and a Job's generated selector, and suspends the Job", () => {
    expect(renew(saved('pods/a', { spec: { nodeName: 'two' } }))['spec']).toEqual({})
    const template = { metadata: { labels: { 'controller-uid': '1', app: 'a' } } }
    expect(renew(saved('jobs.batch/a', { spec: { selector: {}, template } }))['spec']).toEqual({
      suspend: true,
      template: { metadata: { labels: { app: 'a' } } },
    })
  })

  it('starts a workload that a backup had stopped during the snapshot', () => {
    const metadata = { labels: { 'drover.io/stopped-replicas': '2' } }
    const { spec, metadata: renewed } = renew(
      saved('deployments.apps/a', { metadata, spec: { replicas: 0 } }),
    )
    expect([spec, renewed.labels]).toEqual([{ replicas: 2 }, {}])
  })
})

it('completes a Job whose end was decided, although its pods had yet to stop', () => {
  const conditions = [{ type: 'SuccessCriteriaMet', status: 'True', lastTransitionTime: 'then' }]
  expect(finalStatusOf(saved('jobs.batch/a', { status: { conditions, active: 1 } }).object)).toEqual({
    conditions: [conditions[0], { ...conditions[0], type: 'Complete' }],
    startTime: 'then',
    completionTime: 'then',
  })
})

it("only the final pass starts pods, and a dump's workload is held in the first", () => {
  const all = [
    saved('validatingwebhookconfigurations.admissionregistration.k8s.io/a'),
    saved('resourcequotas/all'),
    saved('statefulsets.apps/db', { spec: { volumeClaimTemplates: [{ metadata: { name: 'data' } }] } }),
    saved('deployments.apps/web', { spec: {} }),
    saved('widgets.example.com/a'),
    saved('jobs.batch/a'),
    saved('persistentvolumeclaims/cache'),
    saved('namespaces/shop'),
  ]
  expect(
    all
      .toSorted((a, b) => rankOf(a.resource.name) - rankOf(b.resource.name))
      .map((one) => `${one.resource.name.replace(/\..*/, '')} ${roleInFirstPass(one, ['data-db-0'])}`),
  ).toEqual([
    'namespaces created',
    'persistentvolumeclaims created',
    'jobs left',
    'widgets left',
    'statefulsets held',
    'deployments left',
    'resourcequotas left',
    'validatingwebhookconfigurations left',
  ])
})

describe('the objects outside', () => {
  const binding = (namespace: string) =>
    saved('clusterrolebindings.rbac.authorization.k8s.io/a', {
      subjects: [{ kind: 'ServiceAccount', name: 'web', namespace }],
      roleRef: { kind: 'ClusterRole', name: 'reader' },
    })
  const webhook = (namespace: string) =>
    saved('mutatingwebhookconfigurations.admissionregistration.k8s.io/a', {
      webhooks: [{ clientConfig: { service: { namespace } } }],
    })
  const released = (namespace: string) =>
    saved('clusterissuers.example.com/a', {
      metadata: { annotations: { 'meta.helm.sh/release-namespace': namespace } },
    })

  it.each([binding, webhook, released])('serve only their own namespace (%#)', (make) =>
    expect(['shop', 'other'].map((namespace) => servesNamespace(make(namespace), 'shop'))).toEqual([
      true,
      false,
    ]),
  )

  it('are found in the fields of any kind', () => {
    const store = saved('stores.example.com/a', {
      spec: { pools: [{ priorityClassName: 'urgent', storageClassName: '' }] },
    })
    expect(
      [store, binding('shop')].flatMap(({ object }) => referencesOf(object).map(({ name }) => name)),
    ).toEqual(['urgent', 'reader'])
  })

  it('have their rights described, those to change something first', () => {
    const rules = [
      { verbs: ['list', 'get'], resources: ['pods'] },
      { verbs: ['*'], resources: ['secrets'] },
      { verbs: ['get', 'list'], resources: ['nodes'] },
    ]
    expect(describeRights(binding('shop'), saved('clusterroles/reader', { rules }).object)).toBe(
      'gives ServiceAccount shop/web the ClusterRole reader, which allows * on secrets; get, list on pods, nodes',
    )
  })
})

describe("a claim's retained volume", () => {
  const claim = saved('persistentvolumeclaims/data', {
    metadata: { namespace: 'shop' },
    spec: { volumeName: 'first' },
  })
  const volume = (name: string, day: number, spec = {}, annotations = {}) =>
    PvSchema.parse({
      metadata: { name, annotations, creationTimestamp: `2026-01-0${String(day)}T00:00:00Z` },
      spec: {
        persistentVolumeReclaimPolicy: 'Retain',
        claimRef: { namespace: 'shop', name: 'data', uid: '1' },
        ...spec,
      },
    })
  const MOVED = { 'drover.io/restore': 'complete' }

  it.each([
    ['first', [volume('first', 1)]],
    ['moved', [volume('first', 1), volume('moved', 2, {}, MOVED)]],
    ['first', [volume('first', 1), volume('installed-again', 2)]],
    [undefined, [volume('first', 1), volume('moved', 2, { persistentVolumeReclaimPolicy: 'Delete' }, MOVED)]],
    [undefined, [volume('first', 1, { claimRef: { namespace: 'other', name: 'data' } })]],
  ])('is %s (%#)', (name, volumes) => expect(findRetainedVolume(claim.object, volumes, [])?.name).toBe(name))
})

describe('the differences of a restored object', () => {
  it('name the old and the new node port, and who has the old one', () => {
    const spec = { ...partOf(SERVICE.object, 'spec'), ports: [{ nodePort: 30996 }, { nodePort: 30443 }] }
    expect(describeDifferences(SERVICE, saved('services/web', { spec }).object, holding(30080))).toEqual([
      'has the node port 30996 instead of 30080, which other/web has now',
    ])
  })

  it('say that an operator has replaced its Service', () => {
    const metadata = ownedBy('stores.example.com/main')
    const [before, now] = ['10.43.0.9', '10.43.0.8'].map((ip) =>
      saved('services/db', { metadata, spec: { clusterIPs: [ip] } }),
    )
    expect(describeDifferences(before, now.object, holding())).toEqual([
      'has the cluster IP 10.43.0.8 instead of 10.43.0.9, because its operator has replaced it',
    ])
  })

  it("name a Secret's changed keys and its missing owner, but no value", () => {
    const secret = saved('secrets/a', {
      metadata: ownedBy('stores.example.com/main', 'Store'),
      data: { key: 'old', same: '1' },
    })
    const live = saved('secrets/a', { data: { key: 'new', same: '1', added: '2' } })
    expect(describeDifferences(secret, live.object, holding())).toEqual([
      'differs in data.added, data.key, which a webhook, a controller or a person has changed',
      'is no longer owned by Store main, which is missing or has let it go',
    ])
  })
})
