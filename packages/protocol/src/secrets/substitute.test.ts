import { parse, parseAllDocuments } from 'yaml'
import { expect, it } from 'vitest'
import { findSecretReferences, hasMalformedReference } from './references.ts'
import { findYamlSecretReferences, substituteSecrets } from './substitute.ts'

const AWKWARD = `it's "a" $& $1 \\n \${secret:other}\n---\n# é 🔑\t\u0085\u2028: {x}\r\n`

it.each([AWKWARD, 'true', '0644', 'null', ' a '])('the value %j stays one string in YAML', (value) => {
  const text = [
    'plain: ${secret:a} # ${secret:old}',
    "single: 'x ${secret:a}'",
    'flow: ["${secret:a}", 1]',
    'list:',
    '  - &first |',
    '    ${secret:a}',
    '',
    '  - *first',
    'folded: >-',
    '  ${secret:a}',
    'mode: 0644',
  ].join('\n')
  const result = substituteSecrets(text, { a: value }, 'yaml')
  expect(parse(result, { version: '1.1' })).toEqual({
    plain: value,
    single: `x ${value}`,
    flow: [value, 1],
    list: [`${value}\n`, `${value}\n`],
    folded: value,
    mode: 0o644,
  })
  expect(result).not.toMatch(/[\u0085\u2028]/)
})

it('a value stays one string in YAML and JSON that are nested in YAML', () => {
  const text = [
    '# first',
    '---',
    'valuesContent: |',
    '  password: ${secret:a}',
    '---',
    'config.json: \'{"key": "${secret:a}"}\'',
    'whole.yaml: ${secret:a}',
  ].join('\n')
  const [chart, files] = parseAllDocuments(substituteSecrets(text, { a: AWKWARD }, 'yaml')).map(
    (document) => document.toJS() as Record<string, string>,
  )
  expect(parse(chart?.['valuesContent'] ?? '')).toEqual({ password: AWKWARD })
  expect(JSON.parse(files?.['config.json'] ?? '')).toEqual({ key: AWKWARD })
  expect(files?.['whole.yaml']).toBe(AWKWARD)
})

it('text gets the value as it is, and an escaped reference becomes literal text', () => {
  expect(substituteSecrets('${secret:a}|$${secret:a}', { a: AWKWARD }, 'text')).toBe(
    `${AWKWARD}|\${secret:a}`,
  )
  expect(findSecretReferences('${secret:b} $${secret:c} ${secret:A_1.x} ${secret:b}')).toEqual(['A_1.x', 'b'])
})

it('a YAML file that is only a reference becomes the value itself', () => {
  expect(substituteSecrets('${secret:a}', { a: 'kind: Config\n' }, 'yaml')).toBe('kind: Config\n')
})

it('a reference in a YAML comment needs no secret', () => {
  expect(findYamlSecretReferences('# ${secret:old}\na: |\n  # ${secret:new}\n')).toEqual(['new'])
})

it('substitution fails for a missing value or broken YAML, without quoting the text', () => {
  expect(() => substituteSecrets('${secret:constructor}', {}, 'text')).toThrow('the secret constructor')
  expect(() => substituteSecrets('a: { b: ${secret:a} }', { a: 'x' }, 'yaml')).toThrow("isn't valid YAML")
})

it('recognises malformed references, but not shell defaults or the syntax of other tools', () => {
  const malformed = [
    '${secret:}',
    '${secret: a}',
    'x ${secret:a',
    '${secret:a/b}',
    '${secrets.a}',
    '${ secret:a }',
  ]
  expect(malformed.filter((text) => !hasMalformedReference(text))).toEqual([])
  expect(['${secret:-x}', '${secrets:ns/a:b}', '$${secret: a}'].filter(hasMalformedReference)).toEqual([])
})
