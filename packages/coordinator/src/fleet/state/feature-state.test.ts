import { expect, it } from 'vitest'
import { applyChanges } from './apply-changes.ts'
import { defineFeatureState, deleteKey } from './feature-state.ts'
import { emptyFleetState } from './fleet-state.ts'

const countsOf = defineFeatureState(() => new Map<string, number>(), { onClusterDeleted: deleteKey })

it("keeps a feature's state with one fleet state, and forgets a deleted cluster", () => {
  const state = emptyFleetState()
  countsOf(state).set('home', 1).set('shop', 2)
  applyChanges(state, { deletedClusters: ['home'] })
  expect([...countsOf(state)]).toEqual([['shop', 2]])
  expect(countsOf(emptyFleetState()).size).toBe(0)
})
