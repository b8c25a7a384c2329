import { carryOut } from '@drover/test/contracts/step/carry-out.ts'
import { createModels } from '@drover/test/contracts/step/models.ts'
import { orderOf } from '@drover/test/contracts/step/step-case.ts'
import { changeWorld, readWorld } from '@drover/test/kit/fake-host/world.ts'
import { describe, expect, it } from 'vitest'

const fresh = createModels()

describe('node.uncordon', () => {
  it('uncordons a Node that Drover drained', async () => {
    const root = await fresh('node.uncordon')
    expect(readWorld(root)).toMatchObject({ nodes: { two: true }, marked: ['two'] })
    expect(await carryOut({ root, order: orderOf('node.uncordon') })).toMatchObject({ type: 'DONE' })
    expect(readWorld(root)).toMatchObject({ nodes: { two: false }, marked: [] })
  })

  it('does not uncordon a Node that the operator cordoned', async () => {
    const root = await fresh('node.uncordon')
    changeWorld(root, (world) => void (world.marked = []))
    expect(await carryOut({ root, order: orderOf('node.uncordon') })).toMatchObject({ type: 'DONE' })
    expect(readWorld(root).nodes).toEqual({ two: true })
  })

  it('removes a leftover drain label from a schedulable Node', async () => {
    const root = await fresh('node.uncordon')
    changeWorld(root, (world) => void (world.nodes['two'] = false))
    expect(await carryOut({ root, order: orderOf('node.uncordon') })).toMatchObject({ type: 'DONE' })
    expect(readWorld(root)).toMatchObject({ nodes: { two: false }, marked: [] })
  })
})
