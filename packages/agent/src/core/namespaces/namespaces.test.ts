import { describe, expect, it } from 'vitest'
import { createObjectJudge, type LiveState, withoutGenerated } from './judge-object.ts'
import { toNewObject } from './new-object.ts'
import { objectsOfPass } from './restore-order.ts'
import { ApiObjectSchema, pathOf, RESTORING_LABEL, type SavedObject } from './saved-object.ts'

type Fields = Readonly<Record<string, unknown>> & { readonly metadata?: object }

/** `id` is as in kubectl, such as `jobs.batch/import`. */
const saved = (id: string, { metadata, ...rest }: Fields = {}): SavedObject => {
  const [resource = '', name] = id.split('/')
  return {
    resource: { name: resource, kind: 'Kind', apiVersion: 'v1', path: `/${resource}` },
    object: ApiObjectSchema.parse({ metadata: { name, ...metadata }, ...rest }),
  }
}
const idOf = (one: SavedObject): string => pathOf(one).slice(1)
const release = (revision: number, text: string): SavedObject =>
  saved(`secrets/v${String(revision)}`, {
    type: 'helm.sh/release.v1',
    metadata: { labels: { name: 'shop' } },
    data: { release: text },
  })

const TOKEN = saved('secrets/ci', { type: 'kubernetes.io/service-account-token', data: { token: 'old' } })
const SERVICE = saved('services/web', {
  spec: {
    clusterIP: '10.43.0.9',
    clusterIPs: ['10.43.0.9'],
    ports: [{ nodePort: 30080 }, { nodePort: 30443 }],
  },
})

it('drops what Kubernetes generates, and keeps the Endpoints of a Service without a selector', () => {
  const all = [
    saved('services/web', { spec: { selector: {} } }),
    saved('endpoints/web'),
    saved('services/nas'),
    saved('endpoints/nas'),
    saved('configmaps/kube-root-ca.crt'),
    saved('secrets/going', { metadata: { deletionTimestamp: '2026-01-01T00:00:00Z' } }),
    saved('ciliumendpoints.cilium.io/web', { metadata: { ownerReferences: [{ kind: 'Pod' }] } }),
  ]
  expect(withoutGenerated(all).map(idOf)).toEqual(['services/web', 'services/nas', 'endpoints/nas'])
})

describe('the outcome of an object', () => {
  const judge = (
    all: readonly SavedObject[],
    live: readonly SavedObject[] = [],
    more: Partial<LiveState> = {},
  ) =>
    all.map(
      createObjectJudge(all, {
        objects: new Map(live.map((one) => [pathOf(one), one.object])),
        missingApis: new Set(['widgets.example.com']),
        addresses: new Set(),
        releases: live.map(({ object }) => object),
        ...more,
      }),
    )

  it.each([
    ['owned', saved('pods/a', { metadata: { ownerReferences: [{ kind: 'Job', controller: true }] } })],
    ['finished', saved('pods/a', { status: { phase: 'Failed' } })],
    ['finished', saved('jobs.batch/a', { status: { conditions: [{ type: 'Complete', status: 'True' }] } })],
    ['created', saved('jobs.batch/a', { status: { conditions: [{ type: 'Suspended', status: 'True' }] } })],
    ['no-api', saved('widgets.example.com/a')],
    ['new-token', TOKEN],
    ['created', SERVICE],
  ])('is %s if it is missing (%#)', (outcome, object) => expect(judge([object])).toEqual([outcome]))

  it("says that a Service's node port is taken", () =>
    expect(judge([SERVICE], [], { addresses: new Set([30080]) })).toEqual(['new-address']))

  it('distinguishes live objects with the same data, with other data, and from an interrupted restore', () => {
    const all = ['a', 'b', 'c'].map((name) => saved(`secrets/${name}`, { data: { key: '1' } }))
    const live = [
      saved('secrets/a', { data: { key: '1' } }),
      saved('secrets/b', { data: { key: '2' } }),
      saved('secrets/c', { metadata: { labels: { [RESTORING_LABEL]: 'true' } } }),
    ]
    expect(judge(all, live)).toEqual(['exists', 'differs', 'created'])
  })

  it("completes Helm's history, but doesn't mix it with that of a new installation", () => {
    const history = [release(1, 'one'), release(2, 'two')]
    expect(judge(history, [release(1, 'one')])).toEqual(['exists', 'created'])
    expect(judge(history, [release(1, 'new')])).toEqual(['exists', 'other-release'])
  })
})

describe('a new object', () => {
  const renew = (object: SavedObject, ...taken: readonly unknown[]): Fields =>
    JSON.parse(
      JSON.stringify(
        toNewObject(object, { addresses: new Set(taken), retainedVolumes: new Set(['kept']) }).object,
      ),
    ) as Fields
  const managing = (field: string) => ({
    managedFields: [{ manager: 'helm', fieldsV1: { 'f:spec': { [`f:${field}`]: {} } } }],
  })

  it('has no status, owner, binding or token', () => {
    const metadata = {
      uid: '1',
      ownerReferences: [{ kind: 'Service' }],
      annotations: { 'pv.kubernetes.io/bind-completed': 'yes', own: 'yes' },
      managedFields: [{ manager: 'helm' }, { manager: 'k3s', subresource: 'status' }],
    }
    expect(
      renew(saved('persistentvolumeclaims/a', { metadata, spec: { volumeName: 'old' }, status: {} })),
    ).toEqual({
      apiVersion: 'v1',
      kind: 'Kind',
      metadata: { name: 'a', labels: {}, annotations: { own: 'yes' }, managedFields: [{ manager: 'helm' }] },
      spec: {},
    })
    expect(renew(TOKEN)).not.toHaveProperty('data')
  })

  it("keeps each of a Service's addresses that is free", () => {
    expect(renew(SERVICE)['spec']).toEqual(SERVICE.object['spec'])
    expect(renew(SERVICE, '10.43.0.9', 30080)['spec']).toEqual({ ports: [{}, { nodePort: 30443 }] })
  })

  it.each([
    ['persistentvolumeclaims/a', { volumeName: 'kept' }, {}],
    ['persistentvolumeclaims/a', { volumeName: 'static' }, managing('volumeName')],
    ['pods/a', { nodeName: 'two' }, managing('nodeName')],
    ['jobs.batch/a', { manualSelector: true, selector: {}, template: {} }, {}],
  ])('%s keeps %j', (id, spec, metadata) =>
    expect(renew(saved(id, { spec, metadata }))['spec']).toEqual(spec),
  )

  it("drops the scheduler's Node and a Job's generated selector", () => {
    expect(renew(saved('pods/a', { spec: { nodeName: 'two' } }))['spec']).toEqual({})
    const template = { metadata: { labels: { 'controller-uid': '1', app: 'a' } } }
    expect(renew(saved('jobs.batch/a', { spec: { selector: {}, template } }))['spec']).toEqual({
      template: { metadata: { labels: { app: 'a' } } },
    })
  })
})

it("only the final pass starts pods, and a dump's workload is held in the first", () => {
  const all = [
    saved('resourcequotas/all'),
    saved('statefulsets.apps/db', { spec: { volumeClaimTemplates: [{ metadata: { name: 'data' } }] } }),
    saved('deployments.apps/web', { spec: {} }),
    saved('widgets.example.com/a'),
    saved('persistentvolumeclaims/data-db-0'),
    saved('persistentvolumeclaims/cache'),
    saved('namespaces/shop'),
  ]
  const idsOf = (pass: 'first' | 'final'): string =>
    objectsOfPass(all, { pass, restored: ['data-db-0'], dumps: ['data-db-0'] })
      .map((one) => `${idOf(one)}${one.isHeld ? ' held' : ''}`)
      .join(', ')
  expect(idsOf('first')).toBe('namespaces/shop, persistentvolumeclaims/cache, statefulsets.apps/db held')
  expect(idsOf('final')).toBe(
    'widgets.example.com/a, statefulsets.apps/db, deployments.apps/web, resourcequotas/all',
  )
})
