import { expect, it } from 'vitest'
import { clusterNameFromSpec, nameConflict, suggestClusterName } from './cluster-names.ts'

it('suggests the first unused cluster name', () => {
  expect([[], ['home'], ['home', 'home-2', 'home-4']].map(suggestClusterName)).toEqual([
    'home',
    'home-2',
    'home-3',
  ])
})

it('refuses a spec with the name of an existing cluster', () => {
  expect(nameConflict(clusterNameFromSpec('# mine\ncluster: "home"\n'), ['home'])).toMatch(
    /^Cluster home exists.*home-2/,
  )
  expect(nameConflict(clusterNameFromSpec('cluster: lab\n'), ['home'])).toBe(false)
})
