import { describe, expect, test } from 'vitest'
import { scanFile } from './scan-file.ts'

const text = `import { a } from './a.ts'
import { join } from 'node:path'

/** Said. */
export const said = (b: string) => {
  return join(a, b)
}

export function unsaid(x: any) { return x!.y }
// a line comment is not a doc comment
export type CallOptions = { a: 1; b: 2 }
export enum Colour { Red }
export * from './b.ts'
export default 4
`

describe('scanFile', () => {
  const shape = scanFile('x.ts', text)

  test('scanFile lists only the imports with a relative path', () => {
    expect(shape.localImports).toEqual(['./a.ts'])
  })

  test.each(["import type { A } from './a.ts'", "export { a } from './a.ts'", "await import('./a.ts')"])(
    '%s counts as an import',
    (text) => {
      expect(scanFile('x.ts', text).localImports).toEqual(['./a.ts'])
    },
  )

  test('scanFile reports every banned construct, such as `any` or `enum`, with its line', () => {
    expect(shape.banned.map((each) => `${String(each.line)} ${each.what}`).sort()).toEqual([
      '12 enum',
      '13 export *',
      '14 default export',
      '9 any',
      '9 non-null !',
    ])
  })

  test('scanFile throws for a file that is not valid TypeScript', () => {
    expect(() => scanFile('x.ts', 'const = 4')).toThrow('x.ts')
  })
})
