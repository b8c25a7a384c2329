import { specErrorsOf, VALID_SPEC } from '@drover/test/kit/builders/spec-errors.ts'
import { expect, it } from 'vitest'
import { parseManifestObjects } from '../manifests/manifest-objects.ts'
import { parseSpec } from '../parse/parse-spec.ts'

const POD = '{ apiVersion: v1, kind: Pod, metadata: { name: web } }'
const withAddons = (...addons: readonly string[]): string =>
  `${VALID_SPEC}addons:\n${addons.map((one) => `  - ${one}\n`).join('')}`
const manifest = (text: string): string => `name: apps\n    manifest: |\n${text.replaceAll(/^/gm, '      ')}`

it('an add-on accepts a multi-document manifest with comments and Lists, as kubectl does', () => {
  const text = `---\n# one\n${POD}\n---\n---\napiVersion: v1\nkind: List\nitems:\n  - ${POD}`
  expect(specErrorsOf(withAddons(manifest(text)))).toEqual([])
  expect(parseSpec(withAddons(manifest(POD))).spec?.addons).toEqual([{ name: 'apps', manifest: `${POD}\n` }])
})

it.each([
  ['two of one name', [manifest(POD), manifest(POD)], '13:5 addons.1.name: is listed twice'],
  [
    'nothing to apply',
    ['name: apps'],
    '10:5 addons.0.name: needs repository, chart and version, or a manifest: only metallb, longhorn,',
  ],
  [
    "a name of Drover's own",
    [`name: x-crds`],
    '10:5 addons.0.name: must not end in -crds: Drover names files of its own so',
  ],
  [
    "another one's field",
    ['{ name: metallb, email: a@example.com, version: 0.16.1 }'],
    "10:22 addons.0.email: isn't for metallb, which takes managed, repository, chart, version, namespace, values",
  ],
  [
    'what a chart has no use for',
    [manifest(`${POD}\n`).replace('apps', 'longhorn')],
    "11:5 addons.0.manifest: isn't for longhorn",
  ],
  [
    'a pool that ends before it begins',
    ['{ name: metallb, pool: [10.0.0.9-10.0.0.1] }'],
    "10:29 addons.0.pool.0: isn't a range",
  ],
  [
    'a pool of two families',
    ['{ name: metallb, pool: [10.0.0.9-fd00::1] }'],
    "10:29 addons.0.pool.0: isn't a range",
  ],
  ['no object', [manifest('# later')], '11:5 addons.0.manifest: there is no Kubernetes object in it'],
  [
    'something else',
    [manifest(`${POD}\n---\nhello: world`)],
    "11:5 addons.0.manifest: line 3: isn't a Kubernetes object: it needs apiVersion and kind",
  ],
  [
    'an object without a name',
    [manifest('{ apiVersion: v1, kind: Pod }')],
    '11:5 addons.0.manifest: line 1: Pod needs metadata.name',
  ],
  [
    'no YAML',
    [manifest(`${POD}\n---\nkind: [Pod`)],
    /^11:5 addons\.0\.manifest: line 3: a bracket opens here and isn't closed/,
  ],
  [
    'aliases of aliases',
    [
      manifest(
        `a: &a [1, 1]\n${Array.from({ length: 30 }, (_, at) => `b${String(at)}: &b${String(at)} [${at === 0 ? '*a, *a' : `*b${String(at - 1)}, *b${String(at - 1)}`}]`).join('\n')}`,
      ),
    ],
    /^11:5 addons\.0\.manifest: line \d+: its aliases stand for too much text/,
  ],
  [
    'a secret',
    [manifest('{ apiVersion: v1, kind: Secret, metadata: { name: db }, stringData: { a: b } }')],
    "11:5 addons.0.manifest: secrets don't belong in a spec, and Secret db has its values in it",
  ],
])('rejects an add-on with %s', (_what, addons, fault) => {
  expect(specErrorsOf(withAddons(...addons)).join('\n')).toMatch(fault)
})

it('rejects a manifest that is nested too deeply to parse quickly', () => {
  const deep = Array.from({ length: 50 }, (_, depth) => `${' '.repeat(depth)}a:`).join('\n')
  expect(parseManifestObjects(`${POD}\n---\n${deep}`).fault).toBe('line 2: is nested too deeply')
})

it('accepts built-in add-ons by name, and Secret names in their values', () => {
  const text = withAddons(
    'traefik',
    '{ name: metallb, pool: 10.0.0.100-10.0.0.150, values: { tls: { secretName: a } } }',
  )
  expect(parseSpec(text).spec?.addons).toEqual([
    { name: 'traefik' },
    { name: 'metallb', pool: ['10.0.0.100-10.0.0.150'], values: { tls: { secretName: 'a' } } },
  ])
})

it('inlines the content of a manifest file that the spec names', () => {
  const text = withAddons('{ name: apps, manifest: apps.yaml }')
  expect(parseSpec(text, null, { 'apps.yaml': POD }).spec?.addons).toEqual([{ name: 'apps', manifest: POD }])
  expect(specErrorsOf(text).join()).toMatch("addons.0.manifest: names a file whose content isn't here")
  expect(parseSpec('hello', null, { 'apps.yaml': POD }).spec).toBeNull()
})
