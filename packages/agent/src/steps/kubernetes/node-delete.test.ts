import { executeStepOnFakeHost } from '@drover/test/contracts/step/execute-order.ts'
import { createPreparedHostFactory } from '@drover/test/contracts/step/prepared-hosts.ts'
import { STEP_TEST_HOST_ID, fakeHostAt, orderForCase } from '@drover/test/contracts/step/step-case.ts'
import { readK3sEventLog } from '@drover/test/kit/fake-host/fake-host.ts'
import { updateHostState, readHostState } from '@drover/test/kit/fake-host/host-state.ts'
import type { TypedOrder } from '@drover/protocol'
import { withHostOverrides } from '@drover/test/kit/fake-host/override-host.ts'
import { describe, expect, it } from 'vitest'

const fresh = createPreparedHostFactory()

describe('node.delete', () => {
  it('deletes the Node, its snapshot records and its node password Secret', async () => {
    const root = await fresh('node.delete')
    const kubectlCalls: string[] = []
    const host = withHostOverrides(fakeHostAt(root), {
      kube: {
        kubectl: (args, ms) => (kubectlCalls.push(args.join(' ')), fakeHostAt(root).kube.kubectl(args, ms)),
      },
    })
    expect(await executeStepOnFakeHost({ root, order: orderForCase('node.delete'), host })).toMatchObject({
      type: 'DONE',
      result: { seconds: 0 },
    })
    expect(readHostState(root).nodes).toEqual({})
    expect(kubectlCalls).toEqual([
      'delete node two --ignore-not-found --timeout=60s',
      'delete etcdsnapshotfiles.k3s.cattle.io -l etcd.k3s.cattle.io/snapshot-storage-node=two --ignore-not-found --wait=false',
      'delete secret two.node-password.k3s -n kube-system --ignore-not-found --timeout=60s',
    ])
  })

  it("releases k3s's Lease that the deleted server holds, and not that of another server", async () => {
    const root = await fresh('node.delete')
    const metadata = { resourceVersion: '7' }
    const holders = new Map([
      ['k3s', 'one'],
      ['k3s-etcd', 'two'],
    ])
    const seen = fakeHostAt(root, ({ url }) => {
      const holderIdentity = holders.get(url.split('/leases/')[1] ?? '')
      const body = JSON.stringify({ metadata, spec: { holderIdentity } })
      return holderIdentity ? { status: 200, body } : undefined
    })
    const changes: unknown[] = []
    const host = withHostOverrides(seen, { kube: { change: async (change) => (changes.push(change), null) } })
    expect(await executeStepOnFakeHost({ root, order: orderForCase('node.delete'), host })).toMatchObject({
      type: 'DONE',
    })
    expect(changes).toMatchObject([
      {
        path: '/apis/coordination.k8s.io/v1/namespaces/kube-system/leases/k3s-etcd',
        body: { metadata, spec: { holderIdentity: '' } },
      },
    ])
  })

  /** Deletes the Node of an agent. Returns the Leases that were released, and how long the step has paused. */
  const deleteWithLeases = async (leaseOf: (name: string) => object | undefined) => {
    const root = await fresh('node.delete')
    const seen = fakeHostAt(root, ({ url }) => {
      const lease = leaseOf(url.split('/leases/')[1] ?? '')
      return lease && { status: 200, body: JSON.stringify(lease) }
    })
    const result = { released: [] as string[], pausedMs: 0 }
    const host = {
      ...withHostOverrides(seen, {
        kube: { change: async ({ path }) => (result.released.push(path.split('/leases/')[1] ?? ''), null) },
      }),
      pause: async (ms: number) => void (result.pausedMs += ms),
    }
    const typical = orderForCase('node.delete') as TypedOrder<'node.delete'>
    const order = { ...typical, params: { ...typical.params, role: 'agent' as const } }
    expect(await executeStepOnFakeHost({ root, order, host })).toMatchObject({ type: 'DONE' })
    return result
  }
  const lease = (holderIdentity: string, ageMs: number, resourceVersion = 1) => ({
    metadata: { resourceVersion: String(resourceVersion) },
    spec: { holderIdentity, renewTime: new Date(Date.now() - ageMs).toISOString() },
  })

  it('releases the Lease of any server that has stopped renewing it, but not of one whose clock is behind', async () => {
    let renewals = 0
    const { released } = await deleteWithLeases((name) => {
      if (name === 'k3s-etcd') return lease('three', 3_600_000)
      return name === 'k3s' ? lease('one', 3_600_000, (renewals += 1)) : undefined
    })
    expect(released).toEqual(['k3s-etcd'])
  })

  it.each([
    ['has long been silent', 3_600_000, 0],
    ['has just been running', 5000, 5000],
  ])("watches for the Node's return only if that can happen: its kubelet %s", async (_, ageMs, pausedMs) => {
    const leases = new Map([
      ['two', lease('two', ageMs)],
      ['k3s', lease('one', 1000)],
    ])
    expect(await deleteWithLeases((name) => leases.get(name))).toEqual({ released: [], pausedMs })
  })

  it('fails when the Node reappears because k3s is still running on its host', async () => {
    const root = await fresh('node.delete')
    let requests = 0
    const host = fakeHostAt(root, ({ url }) => {
      if (url.endsWith('/nodes/two')) requests += 1
      if (requests === 4) updateHostState(root, (state) => void (state.nodes['two'] = false))
      return undefined
    })
    expect(await executeStepOnFakeHost({ root, order: orderForCase('node.delete'), host })).toMatchObject({
      type: 'FAILED',
      code: 'node.delete',
      message: 'Node two is back: k3s is still running on its host',
    })
  })

  it("the node.delete step fails with kubectl's error message when the deletion fails", async () => {
    const root = await fresh('node.delete')
    const stderr = 'error: timed out waiting for the condition on nodes/two\n'
    const host = withHostOverrides(fakeHostAt(root), {
      kube: { kubectl: async () => ({ code: 1, stdout: '', stderr, timedOut: false }) },
    })
    expect(await executeStepOnFakeHost({ root, order: orderForCase('node.delete'), host })).toMatchObject({
      type: 'FAILED',
      message: "couldn't delete node two: error: timed out waiting for the condition on nodes/two",
    })
  })

  it("reports the finalizers that block the Node's deletion", async () => {
    const root = await fresh('node.delete')
    const finalizers = ['wrangler.cattle.io/managed-etcd-controller', 'example.org/backup']
    const body = JSON.stringify({
      metadata: { name: 'two', deletionTimestamp: '2026-12-20T14:03:00Z', finalizers },
      spec: {},
    })
    const seen = fakeHostAt(root, ({ url }) =>
      url.endsWith('/nodes/two') ? { status: 200, body } : undefined,
    )
    const host = withHostOverrides(seen, {
      kube: { kubectl: async () => ({ code: 1, stdout: '', stderr: 'error: timed out', timedOut: false }) },
    })
    expect(await executeStepOnFakeHost({ root, order: orderForCase('node.delete'), host })).toMatchObject({
      type: 'FAILED',
      code: 'node.delete',
      message: `Node two is waiting for the controllers behind its finalizers: ${finalizers.join(', ')}`,
    })
  })

  it('never deletes the Node of its own host', async () => {
    const root = await fresh('node.delete')
    const order = orderForCase('node.delete') as TypedOrder<'node.delete'>
    const own = { ...order, params: { ...order.params, member: STEP_TEST_HOST_ID } }
    expect(await executeStepOnFakeHost({ root, order: own })).toMatchObject({
      type: 'FAILED',
      code: 'node.delete',
      message: "a host can't delete its own Node",
    })
    expect(readK3sEventLog(root).filter((line) => line.startsWith('delete'))).toEqual([])
  })
})
