import { expect, it } from 'vitest'
import { clusterNameFromSpec, nameConflict, suggestClusterName } from './cluster-names.ts'

it('suggestClusterName returns the first unused name of home, home-2, home-3', () => {
  expect([[], ['home'], ['home', 'home-2', 'home-4']].map(suggestClusterName)).toEqual([
    'home',
    'home-2',
    'home-3',
  ])
})

it('the name check reports a conflict when a spec has the name of an existing cluster', () => {
  expect(nameConflict(clusterNameFromSpec('# mine\ncluster: "home"\n'), ['home'])).toMatch(
    /^Cluster home exists.*home-2/,
  )
  expect(nameConflict(clusterNameFromSpec('cluster: lab\n'), ['home'])).toBe(false)
})
