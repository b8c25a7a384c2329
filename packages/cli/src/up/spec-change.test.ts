import { expect, it } from 'vitest'
import { describeSpecChange } from './spec-change.ts'

const clusterOn = (...names) => ({ name: 'home', spec: { servers: { names, count: 1 } } })

it('prints named servers without the default count', () => {
  expect(describeSpecChange(clusterOn('a', 'b', 'c'), clusterOn('a', 'b', 'd'))).toContain(
    'servers: { names: [ a, b, d ] }',
  )
})
