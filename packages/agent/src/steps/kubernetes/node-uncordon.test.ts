import { executeStepOnFakeHost } from '@drover/test/contracts/step/execute-order.ts'
import { createPreparedHostFactory } from '@drover/test/contracts/step/prepared-hosts.ts'
import { orderForCase } from '@drover/test/contracts/step/step-case.ts'
import { updateHostState, readHostState } from '@drover/test/kit/fake-host/host-state.ts'
import { describe, expect, it } from 'vitest'

const fresh = createPreparedHostFactory()

describe('node.uncordon', () => {
  it('uncordons a Node that Drover drained', async () => {
    const root = await fresh('node.uncordon')
    expect(readHostState(root)).toMatchObject({ nodes: { two: true }, marked: ['two'] })
    expect(await executeStepOnFakeHost({ root, order: orderForCase('node.uncordon') })).toMatchObject({
      type: 'DONE',
    })
    expect(readHostState(root)).toMatchObject({ nodes: { two: false }, marked: [] })
  })

  it('does not uncordon a Node that the operator cordoned', async () => {
    const root = await fresh('node.uncordon')
    updateHostState(root, (state) => void (state.marked = []))
    expect(await executeStepOnFakeHost({ root, order: orderForCase('node.uncordon') })).toMatchObject({
      type: 'DONE',
    })
    expect(readHostState(root).nodes).toEqual({ two: true })
  })

  it('removes a leftover drain label from a schedulable Node', async () => {
    const root = await fresh('node.uncordon')
    updateHostState(root, (state) => void (state.nodes['two'] = false))
    expect(await executeStepOnFakeHost({ root, order: orderForCase('node.uncordon') })).toMatchObject({
      type: 'DONE',
    })
    expect(readHostState(root)).toMatchObject({ nodes: { two: false }, marked: [] })
  })
})
