import { expect, it } from 'vitest'
import { type EtcdStatusAroundSnapshot, gradeEtcdSnapshot } from './meta.ts'

const HEALTHY = { votes: true, leader: '7', healthy: true }
const OBSERVATIONS: EtcdStatusAroundSnapshot = { agreed: true, before: HEALTHY, after: HEALTHY }

it('grades a snapshot consistent when the member was healthy and up to date under one leader', () => {
  expect(gradeEtcdSnapshot(OBSERVATIONS)).toBe('consistent')
})

it.each<[string, Partial<EtcdStatusAroundSnapshot>]>([
  ['lagged, or its leader did not agree in time', { agreed: false }],
  ['was a learner', { before: { ...HEALTHY, votes: false } }],
  ['knew of no leader', { before: { ...HEALTHY, leader: null }, after: { ...HEALTHY, leader: null } }],
  ['knew of no leader afterwards', { after: { ...HEALTHY, leader: null } }],
  ['had another leader afterwards', { after: { ...HEALTHY, leader: '8' } }],
  ['was not healthy', { before: { ...HEALTHY, healthy: false } }],
  ['was not healthy afterwards', { after: { ...HEALTHY, healthy: false } }],
  ['did not answer before', { before: null }],
  ['did not answer afterwards', { after: null }],
])('grades a snapshot degraded when the member %s', (_what, change) => {
  expect(gradeEtcdSnapshot({ ...OBSERVATIONS, ...change })).toBe('degraded')
})
