import { expect, test } from 'vitest'
import { findMutualImports } from './mutual-folders.ts'

const file = (path: string, ...localImports: string[]) => ({ path, localImports })

test('findMutualImports reports folders that import each other, but not one-way imports', () => {
  const files = [
    file('core/a/one.ts', '../b/two.ts', '../c/three.ts', './four.ts'),
    file('core/b/two.ts', '../a/four.ts'),
    file('core/c/three.ts'),
    file('core/top.ts', './a/one.ts'),
  ]
  expect(findMutualImports('core', files)).toEqual(['a and b'])
})
