import { expect, it } from 'vitest'
import { mapYamlStrings } from './map-yaml-strings.ts'

const rename = (text: string): string | null =>
  mapYamlStrings(text, {
    mayChange: () => true,
    replace: (one) => one.replace('old', 'new'),
    nestsYaml: () => false,
  })

it('brackets that are nested too deeply are refused, but not those in a string', () => {
  const nested = (depth: number): string => `${'['.repeat(depth)}old${']'.repeat(depth)}`
  expect(rename(`a: ${nested(100)}`)).toContain('new')
  expect(rename(`a: ${nested(101)}`)).toBeNull()
  expect(rename(`a: "${nested(101)}"`)).toContain('new')
})
