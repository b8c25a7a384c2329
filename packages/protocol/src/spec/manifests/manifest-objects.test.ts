import { parseManifestHeader } from '../../k3s/manifest.ts'
import { LARGE_BAD_MANIFESTS, LARGE_MANIFESTS } from '@drover/test/kit/builders/large-manifests.ts'
import { specErrorsOf, VALID_SPEC } from '@drover/test/kit/builders/spec-errors.ts'
import { describe, expect, it } from 'vitest'
import { parse } from 'yaml'
import { parseManifestObjects } from './manifest-objects.ts'
import { summarizeApprovedManifest, validateManifest } from './manifest-summary.ts'
import { parseSpec } from '../parse/parse-spec.ts'
import { createTextCache } from '../text-cache.ts'

const HEAD = 'apiVersion: v1\nkind: ConfigMap\nmetadata: { name: a }\n'
const nested = (depth: number): string => `${'['.repeat(depth)}${']'.repeat(depth)}`

describe('manifest parsing', () => {
  it("puts a comment before later documents in flow style, so that k3s doesn't read them as JSON", () => {
    const flow = (name: string): string =>
      `{ apiVersion: v1, kind: Namespace, metadata: { name: ${name} } }\n`
    const json = `${JSON.stringify(parse(flow('c')))}\n`
    const [file] = validateManifest([flow('a'), flow('b'), json].join('---\n')).files
    expect(file?.text).toContain(`instead.\n${flow('a')}---\n# YAML\n${flow('b')}---\n${json}`)
  })

  it.each(Object.entries(LARGE_MANIFESTS))('accepts a large manifest with %s', (_shape, make) => {
    expect(parseManifestObjects(make(50_000)).fault).toBeNull()
  })

  it.each([
    ['a duplicate last key', /^line \d{5}: this key is used twice$/],
    ['a syntax error at the end', /^line \d{5}: a bracket opens here and isn't closed/],
    ['only open brackets', /^line 4: is nested too deeply$/],
    ['many large aliases', /^line \d+: its aliases stand for too much text/],
  ])('rejects a large manifest with %s', (shape, fault) => {
    expect(parseManifestObjects(LARGE_BAD_MANIFESTS[shape]?.(120_000) ?? '').fault).toMatch(fault)
  })

  it.each([
    'a: [\n  1,\n]\nb: {\n  "c": 2\n}',
    'a: [0644, 0o17, 0x1F, -0x1, 0b1, 1_000, 1e3, .5, -.5, +1, 1., -.inf, .NaN, 1e999, 12345678901234567890]',
    'a: [True, FALSE, yes, off, NULL, ~, "", 2001-01-01, 1:30, =]\nb:',
    'a: &x { b: 1 }\nc: { <<: *x, d: *x }',
    'a: !Ref b\nc: !Map { d: !!str 1 }\ne: !List [f]',
    'a: |+\r\n  x\r\n\r\nb: >-\r\n  y\r\n  z\r\n',
    '__proto__: { kind: Secret }\nconstructor: 1\n...\n',
  ])('parses the same values as the YAML library used for specs: %j', (rest) => {
    const [object] = parseManifestObjects(HEAD + rest).objects ?? []
    expect(object?.fields).toEqual(parse(HEAD + rest, { logLevel: 'silent' }))
  })

  it.each([
    ['a: { b: 1, b: 2 }', 'line 4: this key is used twice'],
    ['a 1\n\nb: 2', 'line 4: a colon is missing after the key: type a: 1'],
    ['a: 1\nb=2', 'line 5: a key ends with a colon: type b: 2'],
    ['a:\n\tb: 1', 'line 5: this line is indented with a tab: use spaces'],
    ['a: *.example.com', 'line 4: no anchor above has this name: a value that starts with * needs quotes'],
    [
      'a:\u00A01\nb: 2',
      'line 4: this line has a no-break space, as text from web pages does: type a plain space',
    ],
    ['```\n', 'line 4: this line is the fence of a Markdown code block: delete it'],
    ['a: 1\rb: 2\rb: 3', 'line 6: this key is used twice'],
    ['a: &x [*x]', 'line 1: is nested too deeply'],
    [`a: ${nested(200)}`, 'line 4: is nested too deeply'],
    ['...\nb: 1', 'line 1: separate documents with a line of three dashes'],
  ])('the error for the invalid manifest YAML %j gives the line number and the mistake', (rest, fault) => {
    expect(parseManifestObjects(HEAD + rest).fault).toBe(fault)
  })

  it('a manifest approved by an older Drover is still rendered, even if validation now rejects it', () => {
    const text = `${HEAD}a: ${nested(200)}\n`
    expect(validateManifest(text).fault).toMatch('nested too deeply')
    expect(summarizeApprovedManifest(text).files.map((file) => file.text.endsWith(text))).toEqual([true])
  })

  it("a manifest's header lists at most 256 pods to watch, so that hosts still accept the file", () => {
    const pods = Array.from(
      { length: 300 },
      (_, n) => `{ apiVersion: v1, kind: Pod, metadata: { name: p${n} } }`,
    )
    const [file] = summarizeApprovedManifest(pods.join('\n---\n')).files
    expect(parseManifestHeader(file?.text ?? '')?.pods).toHaveLength(256)
  })

  it('rejects an empty manifest file', () => {
    const { faults } = parseSpec(`${VALID_SPEC}addons: [{ name: a, manifest: a.yaml }]`, null, {
      'a.yaml': '',
    })
    expect(faults.map(({ reason }) => reason)).toEqual(['is empty'])
  })

  it('counts a file towards the size limit once for each add-on that uses it', () => {
    const addons = ['a', 'b', 'c'].map((name) => `{ name: ${name}, manifest: a.yaml }`).join(', ')
    const { faults } = parseSpec(`${VALID_SPEC}addons: [${addons}]`, null, { 'a.yaml': HEAD.padEnd(400_000) })
    expect(faults.map(({ reason }) => reason).join()).toMatch('together are larger than 1 MiB')
  })
})

describe('add-on values', () => {
  const faultOf = (value: string): string =>
    specErrorsOf(`${VALID_SPEC}addons:\n  - name: traefik\n    values:\n      a: ${value}\n`).join()

  it('add-on chart values may be nested up to a depth limit, and are rejected beyond it', () => {
    expect(faultOf(nested(90))).toBe('')
    expect(faultOf(nested(200))).toMatch(/^12:\d+ : this is nested too deeply$/)
  })

  it('add-on chart values with too many YAML tokens are rejected before parsing', () => {
    expect(faultOf(']'.repeat(30_000))).toMatch('more than 4000 lines and values')
    expect(faultOf(`"${']'.repeat(30_000)}"`)).toBe('')
  })

  it("the error for a very long invalid line of chart values doesn't quote the whole line", () => {
    expect(faultOf(`@${'a'.repeat(10_000)}`).length).toBeLessThan(500)
  })
})

it('a text cache computes each text once, and drops the least recently used', () => {
  const computed: string[] = []
  const cache = createTextCache<number>(4)
  for (const text of ['aa', 'bb', 'aa', 'cc', 'aa', 'bb']) cache.get(text, () => computed.push(text))
  expect(computed).toEqual(['aa', 'bb', 'cc', 'bb'])
  expect([cache.takeAll().map(([text]) => text), cache.takeAll()]).toEqual([['aa', 'bb'], []])
})
