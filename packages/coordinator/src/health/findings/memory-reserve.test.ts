import { formatMessage, remedyFor } from '@drover/protocol'
import { expect, it } from 'vitest'
import { emptyFleetState } from '../../fleet/state/fleet-state.ts'
import { findExcessiveReserves } from './hosts.ts'

const findingsWith = (memoryMb: number) => {
  const state = emptyFleetState()
  state.hosts.set('a', { id: 'a', name: 'one', inventory: { sections: { hardware: { memoryMb } } } })
  const resolved = {
    roles: { a: 'server' },
    memoryReserves: { a: { server: 1792, agent: 768, eviction: 205 } },
  }
  return findExcessiveReserves(state, { name: 'home', resolved }).map(({ said }) => [
    formatMessage(said),
    remedyFor(said),
  ])
}

it("a host that has become smaller than Drover's reserve is told to apply the spec", () => {
  expect(findingsWith(2000)).toEqual([])
  expect(findingsWith(1850)).toEqual([
    [
      "one now has only 1850 MB of memory, so its kubelet refuses Drover's reserve of 1997 MB",
      'to choose a smaller reserve, run drover apply home',
    ],
  ])
})
