import { expect, test } from 'vitest'
import { findLayerViolations } from './layers.ts'

const file = (path: string, ...localImports: string[]) => ({ path, localImports })

test('a folder may import earlier folders, but no later one, and must be listed', () => {
  const files = [
    file('src/low/deep/one.ts', '../../high/two.ts', '../four.ts', '../../root.ts'),
    file('src/high/two.ts', '../low/four.ts', '../../other/high/five.ts'),
    file('src/new/three.ts'),
    file('src/new/six.ts'),
    file('src/root.ts', './high/two.ts'),
  ]
  expect(findLayerViolations('src', 'low\n  high', files)).toEqual([
    'src/low/deep/one.ts imports ../../high/two.ts',
    "src/new isn't listed in scripts/shape/layers.ts",
  ])
})
