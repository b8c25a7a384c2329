import { describe, expect, test } from 'vitest'
import { measureFile } from './measure-file.ts'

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

describe('measureFile', () => {
  const shape = measureFile('x.ts', text)

  test('measureFile counts lines, functions with a body and local imports', () => {
    expect(shape.lines).toBe(14)
    expect(shape.functions).toEqual([
      { line: 5, lines: 3 },
      { line: 9, lines: 1 },
    ])
    expect(shape.localImports).toEqual(['./a.ts'])
  })

  test.each(["import type { A } from './a.ts'", "export { a } from './a.ts'", "await import('./a.ts')"])(
    '%s counts as an import',
    (text) => {
      expect(measureFile('x.ts', text).localImports).toEqual(['./a.ts'])
    },
  )

  test('measureFile counts the fields of an options type', () => {
    expect(shape.options).toEqual([{ name: 'CallOptions', line: 11, fields: 2 }])
  })

  test('measureFile reports every banned construct, such as `any` or `enum`, with its line', () => {
    expect(shape.banned.map((each) => `${String(each.line)} ${each.what}`).sort()).toEqual([
      '12 enum',
      '13 export *',
      '14 default export',
      '9 any',
      '9 non-null !',
    ])
  })

  test('measureFile throws for a file that is not valid TypeScript', () => {
    expect(() => measureFile('x.ts', 'const = 4')).toThrow('x.ts')
  })
})
