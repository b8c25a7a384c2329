import { carryOut } from '@drover/test/contracts/step/carry-out.ts'
import { createModels } from '@drover/test/contracts/step/models.ts'
import { hostOf, orderOf } from '@drover/test/contracts/step/step-case.ts'
import { changeWorld, readWorld } from '@drover/test/kit/fake-host/world.ts'
import { describe, expect, it } from 'vitest'

const fresh = createModels()

describe('node.label', () => {
  it("sets a Node's labels and taints in one patch", async () => {
    const root = await fresh('node.label')
    expect(await carryOut({ root, order: orderOf('node.label') })).toMatchObject({ type: 'DONE' })
    expect(readWorld(root).patched['two']).toMatchObject({
      metadata: { labels: { tier: 'web' } },
      spec: { taints: [{ key: 'dedicated', value: 'web', effect: 'NoSchedule' }] },
    })
    expect(readWorld(root).ledger.filter((line) => line.startsWith('patch'))).toHaveLength(1)
  })

  it('retries on a conflicting update of the Node, and eventually gives up', async () => {
    const refusing = (times: number) => {
      let left = times
      return async (root: string) => {
        const host = hostOf(root)
        const kubectl: typeof host.kube.kubectl = async (args, ms) => {
          if (args[0] !== 'patch' || left === 0) return host.kube.kubectl(args, ms)
          left -= 1
          return { code: 1, stdout: '', stderr: 'the object has been modified', timedOut: false }
        }
        return carryOut({
          root,
          order: orderOf('node.label'),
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

  it('does nothing when the Node does not exist', async () => {
    const root = await fresh('node.label')
    changeWorld(root, (world) => void (world.nodes = {}))
    expect(await carryOut({ root, order: orderOf('node.label') })).toMatchObject({ type: 'DONE' })
    expect(readWorld(root).patched).toEqual({})
  })
})
