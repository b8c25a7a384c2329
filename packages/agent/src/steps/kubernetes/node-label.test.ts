import { executeStepOnFakeHost } from '@drover/test/contracts/step/execute-order.ts'
import { createPreparedHostFactory } from '@drover/test/contracts/step/prepared-hosts.ts'
import { fakeHostAt, orderForCase } from '@drover/test/contracts/step/step-case.ts'
import { updateHostState, readHostState } from '@drover/test/kit/fake-host/host-state.ts'
import { describe, expect, it } from 'vitest'

const fresh = createPreparedHostFactory()

describe('node.label', () => {
  it("sets a Node's labels and taints in one patch", async () => {
    const root = await fresh('node.label')
    expect(await executeStepOnFakeHost({ root, order: orderForCase('node.label') })).toMatchObject({
      type: 'DONE',
    })
    expect(readHostState(root).patched['two']).toMatchObject({
      metadata: { labels: { tier: 'web' } },
      spec: { taints: [{ key: 'dedicated', value: 'web', effect: 'NoSchedule' }] },
    })
    expect(readHostState(root).ledger.filter((line) => line.startsWith('patch'))).toHaveLength(1)
  })

  it('retries on a conflicting update of the Node, and eventually gives up', async () => {
    const refusing = (times: number) => {
      let left = times
      return async (root: string) => {
        const host = fakeHostAt(root)
        const kubectl: typeof host.kube.kubectl = async (args, ms) => {
          if (args[0] !== 'patch' || left === 0) return host.kube.kubectl(args, ms)
          left -= 1
          return { code: 1, stdout: '', stderr: 'the object has been modified', timedOut: false }
        }
        return executeStepOnFakeHost({
          root,
          order: orderForCase('node.label'),
          host: { ...host, kube: { ...host.kube, kubectl }, pause: async () => undefined },
        })
      }
    }
    expect(await refusing(2)(await fresh('node.label'))).toMatchObject({ type: 'DONE' })
    expect(await refusing(9)(await fresh('node.label'))).toMatchObject({
      type: 'FAILED',
      message: "couldn't set the labels and taints of Node two",
    })
  })

  it("the node.label step succeeds without a patch when the Node doesn't exist", async () => {
    const root = await fresh('node.label')
    updateHostState(root, (state) => void (state.nodes = {}))
    expect(await executeStepOnFakeHost({ root, order: orderForCase('node.label') })).toMatchObject({
      type: 'DONE',
    })
    expect(readHostState(root).patched).toEqual({})
  })
})
