import type { HostWriter } from '@drover/agent'
import { describe, expect, it } from 'vitest'
import { readHostState, updateHostState } from '../../kit/fake-host/host-state.ts'
import { withHostOverrides } from '../../kit/fake-host/override-host.ts'
import { mergePatch, objectAt } from '../../kit/k3s-double/src/api/kube-object.ts'
import { executeStepOnFakeHost } from './execute-order.ts'
import { createPreparedHostFactory } from './prepared-hosts.ts'
import { fakeHostAt, orderForCase } from './step-case.ts'
import { PATHS, READY_POD } from './volume-cases.ts'

const fresh = createPreparedHostFactory()

type Change = Parameters<HostWriter['kube']['change']>[0]
/** Merge patches by path. Null deletes the object. */
type Patches = Readonly<Record<string, object | null>>
type Scenario = {
  readonly given: Patches
  readonly claim?: string
  /** What other controllers do after a change of the step, and during each of its pauses. */
  readonly afterChange?: (change: Change) => Patches
  readonly inPause?: readonly Patches[]
}

const patch = (root: string, patches: Patches): void =>
  updateHostState(root, ({ objects }) => {
    for (const [path, body] of Object.entries(patches))
      if (body === null) Reflect.deleteProperty(objects, path)
      else objects[path] = objectAt(mergePatch(objects[path], body))
  })

const run = async (
  kind: 'workload.stop' | 'volume.bind',
  { given, claim, afterChange, inPause = [] }: Scenario,
) => {
  const root = await fresh(kind)
  const fake = fakeHostAt(root)
  const changes: string[] = []
  let pauses = 0
  patch(root, given)
  const change = async (request: Change) => {
    changes.push(`${request.method} ${request.path}`)
    const response = await fake.kube.change(request)
    patch(root, afterChange?.(request) ?? {})
    return response
  }
  const pause = async () => {
    patch(root, inPause[pauses] ?? {})
    pauses += 1
    if (pauses > 5) throw new Error('the step keeps waiting')
  }
  const order = orderForCase(kind)
  const params = claim === undefined ? order.params : { claim: { namespace: 'shop', name: claim } }
  const end = await executeStepOnFakeHost({
    root,
    host: { ...withHostOverrides(fake, { kube: { change } }), pause },
    order: { ...order, params } as typeof order,
  })
  return { end, changes, pauses, objects: readHostState(root).objects }
}

const ownedBy = (kind: string, controller = true) => ({
  metadata: {
    ownerReferences: [{ apiVersion: 'example.org/v1', kind, name: 'main', uid: 'owner', controller }],
  },
})
const managing = (manager: string, field: string) => ({
  manager,
  fieldsV1: { 'f:spec': { [`f:${field}`]: {} } },
})
const ownerError = (text: string) => ({
  code: 'volume.owner',
  message: expect.stringContaining(text) as string,
})

const DEPLOYMENT = '/apis/apps/v1/namespaces/shop/deployments/web'
const WEB = {
  metadata: { namespace: 'shop', name: 'web' },
  spec: { replicas: 1, template: { spec: READY_POD.spec } },
}

describe('workload.stop', () => {
  it.each([
    ['workload', 'StatefulSet shop/db belongs to Operator main'],
    ['pod', 'the pod db-0 belongs to Operator shop/main'],
  ] as const)('scales nothing if an operator owns one %s, and names it', async (name, message) => {
    const given = { [DEPLOYMENT]: WEB, [PATHS[name]]: ownedBy('Operator') }
    expect(await run('workload.stop', { given })).toMatchObject({ end: ownerError(message), changes: [] })
  })

  it.each([
    ["whose owner doesn't control it", { [PATHS.workload]: ownedBy('Application', false) }],
    [
      'whose replicas an autoscaler has set',
      { [PATHS.workload]: { metadata: { managedFields: [managing('k3s', 'replicas')] } } },
    ],
    [
      'beside one that its operator has scaled to zero',
      { [DEPLOYMENT]: objectAt(mergePatch(WEB, { ...ownedBy('Operator'), spec: { replicas: 0 } })) },
    ],
  ])('stops a workload %s', async (_situation, given) => {
    const changes = [`PATCH ${PATHS.workload}`]
    expect(await run('workload.stop', { given })).toMatchObject({ end: { type: 'DONE' }, changes })
  })

  it('stops waiting once the scaling is undone, and names the field manager', async () => {
    const managedFields = [managing('helm', 'template'), managing('argocd-controller', 'replicas')]
    const result = await run('workload.stop', {
      given: {},
      afterChange: () => ({ [PATHS.pod]: READY_POD }),
      inPause: [{ [PATHS.workload]: { metadata: { managedFields }, spec: { replicas: 2 } } }],
    })
    expect(result).toMatchObject({
      end: ownerError('argocd-controller scaled StatefulSet shop/db up again'),
      changes: [`PATCH ${PATHS.workload}`],
      pauses: 1,
    })
  })

  it('stops a Deployment that has no pod yet', async () => {
    const { changes } = await run('workload.stop', { given: { [PATHS.pod]: null, [DEPLOYMENT]: WEB } })
    expect(changes).toEqual([`PATCH ${DEPLOYMENT}`])
  })

  const withoutPods = (start: number): Patches => ({
    [PATHS.pod]: null,
    [PATHS.workload]: {
      spec: { ordinals: { start }, volumeClaimTemplates: [{ metadata: { name: 'data' } }] },
    },
  })

  it.each([
    ['data-db-1', 0, 1],
    ['data-db-2', 0, 0],
    ['data-db-6', 5, 1],
    ['data-db-4', 5, 0],
    ['data-db-01', 0, 0],
    ['data-db-other-1', 0, 0],
  ])(
    'for %s and two replicas from ordinal %i without pods, scales %i workloads',
    async (claim, start, count) => {
      const { end, changes } = await run('workload.stop', { given: withoutPods(start), claim })
      expect([end.type, changes.length]).toEqual(['DONE', count])
    },
  )

  it('waits until the controller has seen the scaling, because it may still create a pod', async () => {
    const result = await run('workload.stop', {
      given: withoutPods(0),
      claim: 'data-db-1',
      afterChange: () => ({ [PATHS.workload]: { metadata: { generation: 2 } } }),
      inPause: [{}, { [PATHS.workload]: { status: { observedGeneration: 2 } } }],
    })
    expect(result).toMatchObject({ end: { type: 'DONE' }, pauses: 2 })
  })
})

describe('volume.bind', () => {
  const WAY_OUT = 'drover volume restore home shop/data --as data-restored'

  it("keeps the claim's owners", async () => {
    const { end, objects } = await run('volume.bind', { given: { [PATHS.claim]: ownedBy('Operator') } })
    expect(end.type).toBe('DONE')
    expect(objects[PATHS.claim]).toMatchObject({ ...ownedBy('Operator'), spec: { volumeName: 'pvc-2' } })
  })

  it('refuses a claim that is deleted with its pod', async () => {
    const { end, changes } = await run('volume.bind', { given: { [PATHS.claim]: ownedBy('Pod') } })
    expect([end, end, changes]).toMatchObject([ownerError('belongs to Pod main'), ownerError(WAY_OUT), []])
  })

  const recreatedFor = (volumeName: string): Scenario => ({
    given: {},
    afterChange: ({ method, path }) => {
      const managedFields = [managing('kustomize-controller', 'accessModes')]
      const metadata = { namespace: 'shop', name: 'data', uid: 'new', managedFields }
      const claim = { metadata, spec: { volumeName }, status: { phase: 'Bound' } }
      return method === 'DELETE' && path === PATHS.claim ? { [path]: claim } : {}
    },
  })

  it('accepts a claim that a controller has created again for the restored volume', async () =>
    expect(await run('volume.bind', recreatedFor('pvc-2'))).toMatchObject({ end: { type: 'DONE' } }))

  it("doesn't delete a claim that a controller has created again for another volume, and names it", async () => {
    const { end, changes } = await run('volume.bind', recreatedFor('pvc-3'))
    expect([end, end]).toMatchObject([
      ownerError('kustomize-controller created shop/data'),
      ownerError(WAY_OUT),
    ])
    expect(changes.filter((change) => change === `DELETE ${PATHS.claim}`)).toHaveLength(1)
  })
})
