import { expect, it } from 'vitest'
import { clusterNameFromSpec, clusterNameConflictMessage, suggestClusterName } from './cluster-names.ts'

it('suggestClusterName returns the first unused name of home, home-2, home-3', () => {
  expect([[], ['home'], ['home', 'home-2', 'home-4']].map(suggestClusterName)).toEqual([
    'home',
    'home-2',
    'home-3',
  ])
})

it('the name check reports a conflict when a spec has the name of an existing cluster', () => {
  expect(clusterNameConflictMessage(clusterNameFromSpec('# mine\ncluster: "home"\n'), ['home'])).toMatch(
    /^Cluster home exists.*home-2/,
  )
  expect(clusterNameConflictMessage(clusterNameFromSpec('cluster: lab\n'), ['home'])).toBe(false)
})
