import { type HostTraits, formatMessage } from '@drover/protocol'
import { expect, it } from 'vitest'
import type { ClusterRow } from '../../store/clusters.ts'
import type { HostRow } from '../../store/hosts.ts'
import { emptyFleetState } from '../../fleet/state/fleet-state.ts'
import { findLowRunTmpfsSpace } from './disk-space.ts'

const findingsFor = (run?: HostTraits['run']): readonly string[] => {
  const state = emptyFleetState()
  const sections = { state: run === undefined ? {} : { traits: { run } } }
  state.hosts.set('one' as HostRow['id'], { id: 'one', name: 'one', inventory: { sections } } as HostRow)
  const cluster = { resolved: { roles: { one: 'server' } } } as unknown as ClusterRow
  return findLowRunTmpfsSpace(state, cluster).map(
    ({ level, said: message }) => `${level} ${formatMessage(message)}`,
  )
}

const PLENTY = { mb: 400, freeMb: 390, files: 1000, freeFiles: 900 }

it('a host whose /run is nearly full is reported, with the pod whose log fills it', () => {
  expect([findingsFor(), findingsFor(PLENTY), findingsFor({ ...PLENTY, files: 0, freeFiles: 0 })]).toEqual([
    [],
    [],
    [],
  ])
  expect(findingsFor({ ...PLENTY, freeMb: 70, log: { pod: 'shop/db-0', mb: 300 } })).toEqual([
    'note /run on one has 70 MB left; once it is full, no container starts there. A log of pod shop/db-0 takes 300 MB of it: it grows with each exec probe that fails',
  ])
  expect(findingsFor({ ...PLENTY, freeFiles: 20, log: { pod: 'shop/db-0', mb: 2 } })).toEqual([
    'asks /run on one has room for 390 MB and 20 files; once it is full, no container starts there',
  ])
})
