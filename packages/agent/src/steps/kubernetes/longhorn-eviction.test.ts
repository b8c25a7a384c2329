import { createPreparedHostFactory } from '@drover/test/contracts/step/prepared-hosts.ts'
import { fakeHostAt, orderForCase } from '@drover/test/contracts/step/step-case.ts'
import { updateHostState } from '@drover/test/kit/fake-host/host-state.ts'
import { mergePatch } from '@drover/test/kit/k3s-double/src/api/kube-object.ts'
import { describe, expect, it } from 'vitest'
import { DEFAULT_RELEASE_URL } from '../../core/agent-settings.ts'
import type { HostWriter } from '../../host/host.ts'
import type { CollectorContext } from '../../inventory/collector.ts'
import { readLonghornVolumes } from '../../inventory/traits/cluster.ts'
import { nodeDrainStep } from './node-drain.ts'
import type { StepContext } from '../shared/step.ts'
import { deleteLonghornNode } from './longhorn-eviction.ts'

const fresh = createPreparedHostFactory()
const AT = '2026-12-20T14:00:00Z'
const NOTES = { cordoned: false }
const SCHEDULABLE_NODE = {
  metadata: { annotations: {} },
  spec: { allowScheduling: true, evictionRequested: false },
}
const BLOCKED_BY_PDB =
  'error when evicting pods/"web-1" -n "default" (will retry after 5s): Cannot evict pod as it would violate the pod\'s disruption budget.\n'

const replica = (volumeName: string, nodeID: string, spec: object = {}): object => ({
  metadata: { namespace: 'longhorn-system' },
  spec: { volumeName, nodeID, healthyAt: AT, failedAt: '', ...spec },
})
const node = (name: string, status: string, spec: object = {}): object => ({
  metadata: { name },
  spec,
  status: { conditions: [{ type: 'Ready', status }] },
})
const NODES = [node('one', 'True'), node('down', 'Unknown'), node('leaving', 'True', { unschedulable: true })]
const VOLUMES = [
  { metadata: { name: 'pvc-1' }, status: { kubernetesStatus: { namespace: 'shop', pvcName: 'db' } } },
]

type Longhorn = {
  readonly root: string
  readonly host: HostWriter
  readonly state: {
    replicas: object[] | null
    node: unknown
    verbs: string[]
    deleteCode: number
    onPause: () => void
  }
}

/** A server whose API serves Longhorn objects, with one replica per page. */
const withLonghorn = async (replicas: object[] | null): Promise<Longhorn> => {
  const root = await fresh('node.drain')
  const state: Longhorn['state'] = {
    replicas,
    node: SCHEDULABLE_NODE,
    verbs: [],
    deleteCode: 0,
    onPause: () => undefined,
  }
  const ok = (value: unknown) => ({ status: 200, body: JSON.stringify(value) })
  const host = fakeHostAt(root, ({ url }) => {
    const { pathname, searchParams } = new URL(url)
    if (pathname === '/api/v1/nodes') return ok({ metadata: {}, items: NODES })
    if (pathname.endsWith('/v1beta2/volumes')) return ok({ metadata: {}, items: VOLUMES })
    if (pathname.endsWith('/namespaces/longhorn-system/nodes/two')) return ok(state.node)
    if (!pathname.endsWith('/v1beta2/replicas')) return undefined
    if (state.replicas === null) return null
    const next = Number(searchParams.get('continue')) + 1
    const metadata = next < state.replicas.length ? { continue: String(next) } : {}
    return ok({ metadata, items: state.replicas.slice(next - 1, next) })
  })
  const kubectl: HostWriter['kube']['kubectl'] = async (args, ms) => {
    if (args[0] !== 'get') state.verbs.push(args[0] ?? '')
    if (args[0] === 'delete') return { code: state.deleteCode, stdout: '', stderr: '', timedOut: false }
    if (args[1] !== 'nodes.longhorn.io') return host.kube.kubectl(args, ms)
    state.node = mergePatch(state.node, JSON.parse(args.at(-1)?.slice('--patch='.length) ?? ''))
    return { code: 0, stdout: '', stderr: '', timedOut: false }
  }
  return {
    root,
    state,
    host: { ...host, kube: { ...host.kube, kubectl }, pause: async () => state.onPause() },
  }
}

/**
 * The step context for draining a host that leaves the cluster, or one that comes back if `more` sets
 * `returns`. Each clock read advances 100 s.
 */
const contextOf = (more: object = {}): StepContext<'node.drain'> => {
  let now = 0
  const order = orderForCase('node.drain') as StepContext<'node.drain'>['order']
  const { returns: _returns, ...params } = order.params
  return {
    order,
    params: { ...params, ...more },
    secrets: {},
    settings: { releaseBase: DEFAULT_RELEASE_URL, coordinators: [], pin: '' },
    reportProgress: () => undefined,
    signal: new AbortController().signal,
    elapsed: () => (now += 100_000),
  }
}

describe('draining a departing host with Longhorn replicas', () => {
  it('waits for the last replica to be rebuilt elsewhere before evicting any pod', async () => {
    const { host, state } = await withLonghorn([replica('pvc-1', 'two')])
    state.onPause = () => {
      expect(state.node).toMatchObject({ spec: { allowScheduling: false, evictionRequested: true } })
      state.verbs.push('rebuilt')
      state.replicas?.push(replica('pvc-1', 'one'))
    }
    await nodeDrainStep.apply(host, contextOf(), NOTES)
    expect(state.verbs).toEqual(['cordon', 'patch', 'rebuilt', 'drain', 'patch'])
    expect(state.node).toEqual(SCHEDULABLE_NODE)
  })

  it.each([
    ['is still rebuilding', replica('pvc-1', 'one', { healthyAt: '' })],
    ['has failed', replica('pvc-1', 'one', { failedAt: AT })],
    ['is on a Node that is down', replica('pvc-1', 'down')],
    ['is on a Node that leaves too', replica('pvc-1', 'leaving')],
  ])(
    'even a forced drain fails and names the Longhorn volume if its only other replica %s',
    async (_how, other) => {
      const { host, state } = await withLonghorn([other, replica('pvc-1', 'two'), replica('pvc-2', 'one')])
      await expect(nodeDrainStep.apply(host, contextOf({ force: true }), NOTES)).rejects.toMatchObject({
        code: 'node.last-replica',
        message: expect.stringMatching(
          /^two has the last healthy Longhorn replica of shop\/db, which .*: kubectl patch/,
        ) as string,
      })
      expect(state.verbs).not.toContain('drain')
    },
  )

  it("doesn't wait for a replica whose volume has a healthy one elsewhere", async () => {
    const { host, state } = await withLonghorn([replica('pvc-1', 'two'), replica('pvc-1', 'one')])
    await nodeDrainStep.apply(host, contextOf(), NOTES)
    expect(state.verbs).toEqual(['cordon', 'patch', 'drain', 'patch'])
  })

  it("a drain fails without evicting any pod when Longhorn's replicas can't be listed", async () => {
    const { host, state } = await withLonghorn(null)
    await expect(nodeDrainStep.apply(host, contextOf(), NOTES)).rejects.toThrow(
      "isn't listing Longhorn's replicas",
    )
    expect(state.verbs).toEqual([])
  })

  it("undoing a drain cancels the Longhorn eviction, unless a volume's last replica is still moving", async () => {
    const { host, state } = await withLonghorn([replica('pvc-1', 'two')])
    const undo = nodeDrainStep.undo as Exclude<typeof nodeDrainStep.undo, string>
    await expect(nodeDrainStep.apply(host, contextOf(), NOTES)).rejects.toThrow('The eviction continues')
    await undo(host, contextOf(), NOTES)
    expect(state.node).toMatchObject({ spec: { evictionRequested: true } })
    state.replicas?.push(replica('pvc-1', 'one'))
    await undo(host, contextOf(), NOTES)
    expect(state.node).toEqual(SCHEDULABLE_NODE)
  })

  it('leaves an eviction requested by the operator unchanged', async () => {
    const { host, state } = await withLonghorn([replica('pvc-1', 'two'), replica('pvc-1', 'one')])
    state.node = { metadata: {}, spec: { allowScheduling: false, evictionRequested: true } }
    await nodeDrainStep.apply(host, contextOf(), NOTES)
    expect(state.verbs).toEqual(['cordon', 'drain'])
  })
})

it('a blocked upgrade drain moves no Longhorn replica, and names the volumes that forcing would stop', async () => {
  const { root, host, state } = await withLonghorn([replica('pvc-1', 'two')])
  updateHostState(
    root,
    ({ drainWords }) => void drainWords.push(BLOCKED_BY_PDB, BLOCKED_BY_PDB, BLOCKED_BY_PDB),
  )
  await expect(nodeDrainStep.apply(host, contextOf({ returns: true }), NOTES)).rejects.toThrow(
    /these Longhorn volumes would go offline, .*: shop\/db$/,
  )
  expect(state.verbs).not.toContain('patch')
})

describe('after the Node of a host has been deleted', () => {
  const context = contextOf() as unknown as StepContext<'node.delete'>
  const ATTEMPT = ['delete', 'patch', 'delete']

  it('deletes its replicas and its Longhorn node, again if Longhorn refuses', async () => {
    const { host, state } = await withLonghorn([replica('pvc-1', 'two'), replica('pvc-1', 'one')])
    state.deleteCode = 1
    state.onPause = () => void (state.deleteCode = 0)
    await deleteLonghornNode(host, context)
    expect(state.verbs).toEqual([...ATTEMPT, ...ATTEMPT])
    expect(state.node).toMatchObject({ spec: { allowScheduling: false } })
  })

  it.each([
    ["it has a volume's last replica", [replica('pvc-1', 'two'), replica('pvc-1', 'down')]],
    ["the replicas can't be listed", null],
  ])('leaves its Longhorn node if %s', async (_why, replicas) => {
    const { host, state } = await withLonghorn(replicas)
    await deleteLonghornNode(host, context)
    expect(state.verbs).toEqual([])
  })
})

it('reports Longhorn volumes grouped by the Nodes that hold their data', async () => {
  const { host, state } = await withLonghorn([
    ...['one', 'two'].map((name) => replica('pvc-2', name)),
    replica('pvc-1', 'two'),
    replica('pvc-1', 'one', { failedAt: AT }),
    replica('faulted', 'two', { failedAt: AT }),
    replica('unused', 'two', { healthyAt: '' }),
  ])
  const tools = { host } as unknown as CollectorContext
  expect(await readLonghornVolumes(tools)).toEqual([
    { nodes: ['two'], count: 2, names: ['faulted', 'shop/db'] },
    { nodes: ['one', 'two'], count: 1, names: ['pvc-2'] },
  ])
  state.replicas = []
  expect(await readLonghornVolumes(tools)).toBeNull()
})
