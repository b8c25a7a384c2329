import { expect, it } from 'vitest'
import { clusterNameIn, nameConflict, unusedName } from './cluster-names.ts'

it('suggests the first unused cluster name', () => {
  expect([[], ['home'], ['home', 'home-2', 'home-4']].map(unusedName)).toEqual(['home', 'home-2', 'home-3'])
})

it('refuses a spec with the name of an existing cluster', () => {
  expect(nameConflict(clusterNameIn('# mine\ncluster: "home"\n'), ['home'])).toMatch(
    /^Cluster home exists.*home-2/,
  )
  expect(nameConflict(clusterNameIn('cluster: lab\n'), ['home'])).toBe(false)
})
